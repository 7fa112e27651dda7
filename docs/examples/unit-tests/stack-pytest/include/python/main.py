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
from typing import NamedTuple, NoReturn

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


def function_of(name: str) -> str:
    return name.partition("[")[0]


def has_objects(item: pytest.Item) -> bool:
    """Whether a test has a parameter that is no number or string."""
    values = item.callspec.params.values() if hasattr(item, "callspec") else []
    return any(type(value) not in (bool, int, float, str, type(None)) for value in values)


def checksum(path: str) -> str:
    """It covers only the words, because an upload can change the line ends."""
    with open(path, "rb") as file:
        return str(zlib.crc32(b" ".join(re.findall(rb"\w+", file.read()))))


class Case(NamedTuple):
    """The test that a case names, as it was with the model solution. A row is one run of a parameterised test."""

    name: str
    file_checksum: str
    rows_with_name: int
    rows_of_function: int

    @staticmethod
    def read() -> Case:
        try:
            name, file_checksum, rows_with_name, rows_of_function = input().split("\t")
            return Case(name, file_checksum, int(rows_with_name), int(rows_of_function))
        except ValueError:
            end_as_broken("This case is for another runner. Run make_cases.py again.")


class Recorder:
    """A plugin of pytest that selects the wanted test, or all, and notes what happens."""

    def __init__(self, wanted: Case | None) -> None:
        self.wanted = wanted
        # No code of the submission runs before pytest has started.
        self.has_started = False
        self.is_test_missing = False
        self.runs_all_rows = False
        self.passed: list[str] = []
        self.failures: list[str] = []
        # The reasons, by test. pytest 9 reports a test as passed although it has skipped a subtest.
        self.skipped: dict[str, str] = {}

    @pytest.hookimpl(tryfirst=True)
    def pytest_load_initial_conftests(self) -> None:
        self.has_started = True

    def pytest_collection_modifyitems(self, items: list[pytest.Item]) -> None:
        if self.wanted is None:
            return
        rows = [item for item in items if function_of(item.nodeid) == function_of(self.wanted.name)]
        named = [row for row in rows if stable_name(row.nodeid) == self.wanted.name]
        if len(named) >= self.wanted.rows_with_name:
            items[:] = named
        elif len(rows) >= self.wanted.rows_of_function and any(map(has_objects, rows)):
            # A row's name can come from the submission's __repr__, which a right solution may word differently.
            items[:] = rows
            self.runs_all_rows = True
            # The other rows may be secret, so what they print is dropped.
            for descriptor in (1, 2):
                os.dup2(os.open(os.devnull, os.O_WRONLY), descriptor)
        else:
            items.clear()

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
            self.skipped[report.nodeid] = " ".join(reason.removeprefix("Skipped:").split())

    def listing(self) -> list[str]:
        """The skipped tests, and for each passed one the input of its case."""
        names = [stable_name(node_id) for node_id in self.passed if node_id not in self.skipped]
        functions = [function_of(name) for name in names]
        lines = [f"{node_id} was skipped: {reason}" for node_id, reason in self.skipped.items()]
        for name in names:
            case = Case(name, checksum(file_of(name)), names.count(name), functions.count(function_of(name)))
            lines.append("\t".join(map(str, case)))
        return lines

    def pytest_sessionfinish(self, exitstatus: int) -> None:
        self.is_test_missing = exitstatus == pytest.ExitCode.NO_TESTS_COLLECTED and not self.failures


def main() -> NoReturn:
    wanted = None if IS_LISTING else Case.read()
    file = file_of(wanted.name) if wanted else "."
    no_such_test = f"{file} has changed, and lacks this test. Run make_cases.py again."
    if not os.path.exists(file):
        end_as_broken(no_such_test)
    is_file_unchanged = wanted is None or checksum(file) == wanted.file_checksum
    recorder = Recorder(wanted)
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
    if wanted is None:
        end("\n".join(recorder.failures or recorder.listing()), exit_code=status)
    if recorder.is_test_missing:
        if is_file_unchanged:
            end(f"With this submission, there is no test {wanted.name}.\nmissing")
        end_as_broken(no_such_test)
    if status == pytest.ExitCode.OK and recorder.passed and not recorder.failures:
        end("passed")
    if recorder.runs_all_rows:
        end(f"Its rows have other names (__repr__), so all of {function_of(wanted.name)} must pass.\nfailed")
    end("\n".join([*recorder.failures[:1], "failed"]))


main()
