"""Reads tasks and samples in the formats of HumanEval, sanitized MBPP and EvalPlus."""

import ast
import gzip
import json
import warnings
from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path
from typing import Any, TypeVar

Record = dict[str, Any]
Item = TypeVar("Item")

# Mistakes in the tests of MBPP+ that let wrong samples pass, and their corrections.
MBPP_CORRECTIONS = {
    # The tests for tasks 737, 787 and 794 compare the result, but assert nothing.
    "exact_match = exp == (out is not None)\n": "exact_match = exp == (out is not None)\n    assert exact_match\n",
    # For NumPy, an empty list is close to every number.
    "assert np.allclose(out, exp,": "assert np.shape(out) == np.shape(exp) and np.allclose(out, exp,",
}


class BenchmarkError(Exception):
    """A fault that the user must correct."""


@dataclass(frozen=True)
class Task:
    id: str
    entry_point: str
    # The code that a completion continues.
    prefix: str
    # The code that runs before the test.
    setup: str
    test: str
    reference: str | None


@dataclass(frozen=True)
class Sample:
    task_id: str
    source: str


def read_records(path: Path, convert: Callable[[Record], Item]) -> list[Item]:
    """Reads JSON lines or one JSON list, with or without gzip."""
    try:
        data = gzip.decompress(path.read_bytes()) if path.suffix == ".gz" else path.read_bytes()
        is_list = data.lstrip().startswith(b"[")
        records: list[Any] = json.loads(data) if is_list else [line for line in data.splitlines() if line.strip()]
    except (OSError, EOFError, ValueError) as error:
        raise BenchmarkError(f"{path} cannot be read: {error}") from error
    if not records:
        raise BenchmarkError(f"{path} is empty.")
    items = []
    for number, record in enumerate(records, 1):
        try:
            items.append(convert(record if is_list else json.loads(record)))
        except KeyError as error:
            raise BenchmarkError(f"{path}, record {number}: the field {error} is missing.") from error
        except (ValueError, TypeError, SyntaxError) as error:
            raise BenchmarkError(f"{path}, record {number}: {error}") from error
    return items


def task_of(record: Record) -> Task:
    if "plus_input" in record:
        name = "MbppPlus" if str(record["task_id"]).startswith("Mbpp") else "HumanEvalPlus"
        raise ValueError(f"a file with plus_input has only the base tests as code. Use {name}-OriginFmt.jsonl.gz.")
    if "test_list" in record and "entry_point" not in record:
        return mbpp_task(record)
    prompt = record["prompt"]
    reference = prompt + record["canonical_solution"] if "canonical_solution" in record else None
    return Task(str(record["task_id"]), record["entry_point"], prompt, prompt, test_of(record), reference)


def test_of(record: Record) -> str:
    """MBPP+ has both fields, and only the base tests in `test_list`."""
    is_list = "test_list" in record and "test" not in record
    return "\n".join(record["test_list"]) if is_list else str(record["test"])


def mbpp_task(record: Record) -> Task:
    """MBPP's prompt is prose. The function's name, and some imports of the test, are only in the reference solution."""
    # Many regular expressions there have invalid escapes.
    with warnings.catch_warnings(action="ignore"):
        statements = ast.parse(record["code"], "code").body
        asserts = ast.parse("\n".join(record["test_list"]), "test_list")
    defined = {node.name for node in statements if isinstance(node, ast.FunctionDef)}
    called = defined & {node.id for node in ast.walk(asserts) if isinstance(node, ast.Name)}
    if len(called) != 1:
        raise ValueError(f"test_list must call exactly one function of the field code, but calls {len(called)}.")
    imports = [ast.unparse(node) for node in statements if isinstance(node, ast.Import | ast.ImportFrom)]
    setup = "\n".join(imports + record.get("test_imports", []))
    test = test_of(record)
    for mistake, correction in MBPP_CORRECTIONS.items():
        test = test.replace(mistake, correction)
    return Task(str(record["task_id"]), called.pop(), "", setup, test, record["code"])


def read_tasks(path: Path) -> dict[str, Task]:
    tasks: dict[str, Task] = {}
    for task in read_records(path, task_of):
        if tasks.setdefault(task.id, task) != task:
            raise BenchmarkError(f"{path} has two tasks with the id {task.id}. Give each its own.")
    return tasks


def sample_of(record: Record, tasks: dict[str, Task]) -> Sample:
    task_id = str(record["task_id"])
    # EvalPlus's samples say Mbpp/2 where its tasks say 2.
    task = tasks.get(task_id) or tasks.get(task_id.removeprefix("Mbpp/"))
    if task is None:
        raise ValueError(f"the file of tasks has no task {task_id}.")
    field = "solution" if "solution" in record else "completion"
    text = record[field]
    if not isinstance(text, str):
        raise TypeError(f'the field {field} must be a string. Use "" if the model wrote nothing.')
    return Sample(task.id, text if field == "solution" else task.prefix + text)


def read_samples(path: Path, tasks: dict[str, Task]) -> list[Sample]:
    samples = read_records(path, lambda record: sample_of(record, tasks))
    if missing := tasks.keys() - {sample.task_id for sample in samples}:
        raise BenchmarkError(f"Add samples for these tasks, or remove the tasks: {', '.join(sorted(missing))}")
    return samples


def reference_of(task: Task) -> Sample:
    if task.reference is None:
        raise BenchmarkError(f"The task {task.id} has no canonical_solution. Name a file of samples.")
    return Sample(task.id, task.reference)
