"""Makes one case from each test of an exercise. Usage: python3 make_cases.py FOLDER

It runs the tests on this machine, with the first solution in submissions/accepted/, which must pass them. Skipped tests
get no case. It reads FOLDER/points.txt, and replaces FOLDER/data and FOLDER/output_validator/check.py. Run it again
whenever you add, rename or remove a test.
"""

import os
import re
import shutil
import subprocess
import sys
import tempfile
from collections import Counter
from dataclasses import dataclass
from decimal import Decimal
from fnmatch import fnmatchcase
from importlib.util import find_spec
from pathlib import Path

MARK = "# Written by make_cases.py.\n"
# The tests are listed this often. A set of two items has the same order in every second run.
LISTINGS = 5


@dataclass(frozen=True)
class Test:
    name: str
    # By this, the runner finds the test.
    line: str

    def path(self) -> list[str]:
        """Its packages or file, its classes, and its function."""
        return re.split(r"\.py::|::|[./$]", self.name.partition("[")[0])


@dataclass(frozen=True)
class Rule:
    points: Decimal
    is_public: bool
    pattern: str


def copy_program(exercise: Path, language: str, work: Path) -> Path:
    """Puts the model solution beside the included files, and returns it."""
    model = min(exercise.glob("submissions/accepted/[!._]*"), default=None)
    if model is None:
        sys.exit(f"error: put a model solution into {exercise / 'submissions/accepted'}")
    for source in [model, exercise / "include/default", exercise / "include" / language]:
        if source.is_dir():
            shutil.copytree(source, work, dirs_exist_ok=True)
        elif source.is_file():
            shutil.copy(source, work)
    return model


def prepare_python(exercise: Path, work: Path) -> list[str]:
    """Returns the command of the runner."""
    model = copy_program(exercise, "python", work)
    if model.is_file():
        shutil.copy(model, work / "solution.py")
    # A virtual environment does not see the system's pytest.
    system_python = shutil.which("python3", path=os.defpath)
    return [sys.executable if find_spec("pytest") or not system_python else system_python, "main.py"]


def prepare_java(exercise: Path, work: Path) -> list[str]:
    """Returns the command of the runner."""
    copy_program(exercise, "java", work)
    jars = sorted(str(jar) for jar in work.rglob("*.jar"))
    if not jars:
        sys.exit(f"error: copy junit-platform-console-standalone.jar into {exercise / 'include/java'}")
    class_path = os.pathsep.join(["classes", *jars, *resource_folders(work)])
    sources = [str(source) for source in work.rglob("*.java")]
    run(["javac", "-encoding", "UTF-8", "-cp", class_path, "-d", "classes", *sources], work)
    return ["java", "-XX:TieredStopAtLevel=1", "-cp", class_path, "Main"]


def resource_folders(work: Path) -> list[str]:
    """As in the judge, these are the folders above the data files. Maven's folder for tests is first."""
    data = [file for file in work.rglob("*") if file.is_file() and file.suffix not in (".jar", ".java")]
    folders = {folder for file in data for folder in file.relative_to(work).parents}
    return [str(folder) for folder in sorted(folders, key=lambda folder: (not folder.match("test/resources"), folder))]


def run(command: list[str], work: Path, hash_seed: int = 0) -> str:
    if not shutil.which(command[0]):
        sys.exit(f"error: {command[0]} is missing; install it")
    variables = {**os.environ, "PYTHONHASHSEED": str(hash_seed)}
    done = subprocess.run(command, cwd=work, env=variables, stdin=subprocess.DEVNULL, capture_output=True, check=False)
    output = done.stdout.decode(errors="replace")
    if done.returncode != 0:
        sys.exit(f"{done.stderr.decode(errors='replace')}{output}error: the tests do not pass with the model solution")
    return output


def list_tests(exercise: Path) -> list[Test]:
    """A runner prints a line for each test: the name, a tab and more, or else why it was skipped."""
    prepare = prepare_java if (exercise / "include/java").is_dir() else prepare_python
    with tempfile.TemporaryDirectory() as folder:
        work = Path(folder)
        command = [*prepare(exercise, work), "--list"]
        outputs = [run(command, work, hash_seed).splitlines() for hash_seed in range(LISTINGS)]
    if skipped := [line for line in outputs[0] if line and "\t" not in line]:
        warn("skipped tests get no case; to count them, remove their marks, such as @Disabled", skipped)
    listings = [[Test(line.partition("\t")[0], line) for line in lines if "\t" in line] for lines in outputs]
    tests = Counter(agreed(listings))
    if shared := [f"{test.name} ({count} tests)" for test, count in tests.items() if count > 1]:
        warn("tests with the same name are one case, and must all pass; for separate points, name each", shared)
    if prepare is prepare_java and (numbered := named_by_position(list(tests))):
        warn("if these tests take their parameters from a set or map, points depend on chance; use a list", numbered)
    if not tests:
        sys.exit(f"error: no test has run; put your tests beside the runner in {exercise / 'include'}")
    return list(tests)


def agreed(listings: list[list[Test]]) -> list[Test]:
    """The tests of several runs, which may differ only in their order."""
    first = listings[0]
    if changing := {test.name for other in listings for test in set(first) ^ set(other)}:
        sys.exit(
            "error: these tests differ from run to run, so their points would depend on chance. Keep random values, "
            "times, printed sets and positions in a set out of their names:\n  " + "\n  ".join(sorted(changing))
        )
    return first if all(other == first for other in listings) else sorted(first, key=lambda test: test.line)


def named_by_position(tests: list[Test]) -> list[str]:
    """The methods whose runs only have the names 0, 1, ... or 1, 2, ..., which hide a change of their order."""
    labels: dict[str, list[str]] = {}
    for test in tests:
        method, _, label = test.name.removesuffix("]").partition("[")
        labels.setdefault(method, []).append(label)
    return [
        method
        for method, own in labels.items()
        if len(own) > 1 and any(own == [str(first + place) for place in range(len(own))] for first in (0, 1))
    ]


def warn(text: str, items: list[str]) -> None:
    print(f"warning: {text}:", *items, sep="\n  ", file=sys.stderr)


def read_rules(file: Path) -> list[Rule]:
    rules = []
    for number, line in enumerate(file.read_text(encoding="utf-8-sig", errors="replace").splitlines(), start=1):
        if fields := re.fullmatch(r"(\d+(?:\.\d+)?)\s+(public|secret)\s+(.+)", line.strip()):
            rules.append(Rule(Decimal(fields[1]), is_public=fields[2] == "public", pattern=fields[3]))
        elif line.strip() and not line.lstrip().startswith("#"):
            sys.exit(f"error: {file}, line {number}: write points, public or secret, and a name, as in: 2 secret *pop*")
    return rules


def assign(tests: list[Test], rules: list[Rule]) -> dict[Test, Rule]:
    """Each test gets the first rule that matches. Only `*` is a wildcard, because names can have brackets."""
    assigned = {}
    for test in tests:
        rule = next((rule for rule in rules if fnmatchcase(test.name, rule.pattern.replace("[", "[[]"))), None)
        if rule is None:
            sys.exit(f"error: no line of points.txt matches {test.name}; add one")
        assigned[test] = rule
    for rule in rules:
        if rule.pattern != "*" and rule not in assigned.values():
            names = "\n".join(test.name for test in tests)
            sys.exit(f"error: no test is left for {rule.pattern} in points.txt; correct it. The tests are:\n{names}")
    return assigned


def write(file: Path, text: str) -> None:
    file.parent.mkdir(parents=True, exist_ok=True)
    file.write_bytes(text.encode())


def short_name(test: Test, paths: list[list[str]]) -> str:
    """What the dashboard shows: the function and its parameters, after its class or file if that is needed."""
    own = test.path()
    is_ambiguous = any(other[-1] == own[-1] and other != own for other in paths)
    parts = own[-2:] if is_ambiguous else own[-1:]
    name = re.sub(r"[^\w-]+", "-", "-".join([*parts, test.name.partition("[")[2]]))
    return name.encode()[:80].decode(errors="ignore").strip("-")


def write_cases(data: Path, assigned: dict[Test, Rule]) -> None:
    """A public test is both a sample and a group with points. The judge runs it once."""
    settings = data / "secret/test_group.yaml"
    if data.exists():
        if not settings.exists() or not settings.read_text().startswith(MARK):
            sys.exit(f"error: this script has not written {data}; move it away")
        shutil.rmtree(data)
    write(settings, f"{MARK}max_score: {sum(rule.points for rule in assigned.values())}\n")
    # Without this, feedback files would leave out the assertion, because it can quote the tests.
    write(data / "sample/test_group.yaml", "full_feedback: true\n")
    paths = [test.path() for test in assigned]
    for number, (test, rule) in enumerate(assigned.items(), start=1):
        name = f"{number:03}-{short_name(test, paths)}"
        write(data / f"secret/{name}/test_group.yaml", f"max_score: {rule.points}\n")
        for case in [f"secret/{name}/test", f"sample/{name}"] if rule.is_public else [f"secret/{name}/test"]:
            write(data / f"{case}.in", f"{test.line}\n")
            write(data / f"{case}.ans", "passed\n")
        print(f"{rule.points:>4} {'public' if rule.is_public else 'secret'} {test.name}")


def main() -> None:
    if len(sys.argv) != 2 or not Path(sys.argv[1], "points.txt").is_file():
        sys.exit("usage: python3 make_cases.py FOLDER, where FOLDER is an exercise with points.txt")
    exercise = Path(sys.argv[1])
    rules = read_rules(exercise / "points.txt")
    write_cases(exercise / "data", assign(list_tests(exercise), rules))
    write(exercise / "output_validator/check.py", Path(__file__).with_name("check.py").read_text())


if __name__ == "__main__":
    main()
