"""Runs the test that the case names, with pytest. It prints why that failed, and then its result for check.py.

Put your files test_*.py beside this one; they may use unittest. They import the submission as the module solution, or
by the name of the model solution. Each test runs in a process of its own, so it must not depend on another test.

With --list, it runs all tests, and prints their names for make_cases.py.
"""

from __future__ import annotations

import os
import re
import sys
import traceback
import zlib
from importlib import import_module
from typing import NoReturn

# Add the libraries that your tests import. One that the judge lacks is then the problem's fault, and not a student's.
LIBRARIES = ["pytest", "unittest"]
OPTIONS = ["-c", "pytest.ini", "-p", "no:cacheprovider", "--capture=no", "--tb=short", "-qq", "--no-summary"]
# An explanation shows only the beginning of the output, and the assertion is at the end of a report.
REPORT_CHARACTERS = 1500

IS_LISTING = sys.argv[1:] == ["--list"]

# What the submission prints is no part of the result.
output = os.fdopen(os.dup(1), "w", encoding="utf-8", errors="replace")
os.dup2(2, 1)


def end(text: str, exit_code: int = 0) -> NoReturn:
    """Does not wait for the submission's threads."""
    print(text, file=output, flush=True)
    try:
        sys.stdout.flush()
    finally:
        os._exit(exit_code)


def end_as_broken(reason: str) -> NoReturn:
    end(f"{reason}\nbroken", exit_code=int(IS_LISTING))


# No file of the submission may replace a part of a library.
search_path = sys.path[:]
sys.path = [folder for folder in search_path if os.path.realpath(folder) != os.path.realpath(".")]
try:
    for library in LIBRARIES:
        import_module(library)
    import pytest
except Exception as error:  # noqa: BLE001
    end_as_broken(f"{error!r}\nInstall the library where the tests run. Debian's package of pytest is python3-pytest.")
sys.path = search_path


def stable_name(node_id: str) -> str:
    """An object's address differs in each process."""
    return re.sub(r" at 0x[0-9a-fA-F]+", "", node_id)


def file_of(name: str) -> str:
    return name.partition("::")[0]


def checksum(path: str) -> str:
    """It covers only the words, because an upload can change the line ends."""
    with open(path, "rb") as file:
        return str(zlib.crc32(b" ".join(re.findall(rb"\w+", file.read()))))


class Recorder:
    """A plugin of pytest that selects the wanted test, or all, and notes what happens."""

    def __init__(self, wanted: str | None) -> None:
        self.wanted = wanted
        # No code of the submission runs before pytest has started.
        self.has_started = False
        self.is_test_missing = False
        self.passed: list[str] = []
        self.failures: list[str] = []
        self.skipped: list[str] = []

    @pytest.hookimpl(tryfirst=True)
    def pytest_load_initial_conftests(self) -> None:
        self.has_started = True

    def pytest_collection_modifyitems(self, items: list[pytest.Item]) -> None:
        items[:] = [item for item in items if self.wanted in (None, stable_name(item.nodeid))]

    def pytest_collectreport(self, report: pytest.CollectReport) -> None:
        self.note_failure(report)

    def pytest_runtest_logreport(self, report: pytest.TestReport) -> None:
        self.note_failure(report)
        if report.when == "call" and report.passed and report.nodeid not in self.passed:
            self.passed.append(report.nodeid)

    def note_failure(self, report: pytest.CollectReport | pytest.TestReport) -> None:
        # A test has a case only if it ran with the model solution, so a submission must not get it skipped.
        if report.failed or (report.skipped and not IS_LISTING):
            self.failures.append(report.longreprtext[-REPORT_CHARACTERS:])
        elif report.skipped:
            reason = report.longrepr[2] if isinstance(report.longrepr, tuple) else "it is expected to fail"
            self.skipped.append(f"{report.nodeid} was skipped: {' '.join(reason.removeprefix('Skipped:').split())}")

    def listing(self) -> list[str]:
        """The skipped tests, and for each passed one the input of its case."""
        return self.skipped + [f"{stable_name(name)}\t{checksum(file_of(name))}" for name in self.passed]

    def pytest_sessionfinish(self, exitstatus: int) -> None:
        self.is_test_missing = exitstatus == pytest.ExitCode.NO_TESTS_COLLECTED and not self.failures


def main() -> NoReturn:
    wanted, _, listed_checksum = ("" if IS_LISTING else input()).partition("\t")
    file = file_of(wanted) or "."
    no_such_test = f"There is no test {wanted}. Run make_cases.py again."
    if not os.path.exists(file):
        end_as_broken(no_such_test)
    is_file_unchanged = IS_LISTING or checksum(file) == listed_checksum
    recorder = Recorder(wanted or None)
    # Only plugins that pytest.ini names are used, so the tests behave alike on every machine.
    os.environ["PYTEST_DISABLE_PLUGIN_AUTOLOAD"] = "1"
    try:
        status = pytest.main([*OPTIONS, file], plugins=[recorder])
    except Exception:
        if recorder.has_started:
            raise
        end_as_broken(traceback.format_exc())
    if not recorder.has_started:
        end_as_broken("pytest cannot start; check pytest.ini.")
    if IS_LISTING:
        end("\n".join(recorder.failures or recorder.listing()), exit_code=status)
    if recorder.is_test_missing:
        if is_file_unchanged:
            end(f"With this submission, there is no test {wanted}.\nmissing")
        end_as_broken(no_such_test)
    if status == pytest.ExitCode.OK and recorder.passed and not recorder.failures:
        end("passed")
    end("\n".join([*recorder.failures[:1], "failed"]))


main()
