"""Judges model-written programs, and prints each one's verdict and pass@k. After an interruption, start it again."""

import argparse
import base64
import json
import os
import re
import sys
import zlib
from collections import defaultdict
from concurrent.futures import ThreadPoolExecutor
from hashlib import sha256
from http import HTTPStatus
from math import comb
from pathlib import Path

from benchmark import BenchmarkError, Sample, Task, read_samples, read_tasks, reference_of
from judge_relay import Relay, RelayError, SourceSubmissionBody
from judge_relay.schema import RunBody, SubmissionAnswer, SubmissionSummary

DRIVER = Path(__file__).with_name("driver.py").read_text("utf-8")
INTERACTOR = Path(__file__).with_name("interactor.py").read_text("utf-8")
# Limits of the service.
PARALLEL_UPLOADS = 2
RUN_INPUT_BYTES = 256 << 10

Limits = dict[str, int]
Outcome = SubmissionSummary | RelayError


def parse_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__, epilog="It needs RELAY, and an operator's TOKEN.")
    parser.add_argument("tasks", type=Path, help="HumanEval, sanitized MBPP, or an -OriginFmt file of EvalPlus")
    parser.add_argument("samples", type=Path, nargs="?", help="default: the tasks' reference solutions")
    parser.add_argument(
        "--time-limit-ms", type=int, default=60_000, help="a sample's CPU time for all its tests (default: %(default)s)"
    )
    parser.add_argument("--memory-limit-mib", type=int, default=2048, help="a sample's memory (default: %(default)s)")
    arguments = parser.parse_args()
    if not {"RELAY", "TOKEN"} <= os.environ.keys():
        parser.error("set RELAY to the service's URL, and TOKEN to a token of the role operator")
    return arguments


def progress(step: str, done: int, total: int) -> None:
    print(f"{step} {done} of {total}", end="\n" if done == total else "\r", file=sys.stderr)


def digest(*parts: object) -> str:
    return sha256(json.dumps(parts).encode()).hexdigest()


def last_line(text: str) -> str:
    """Leaves out control characters, because a sample may have written the text."""
    return "".join(filter(str.isprintable, text.strip().rpartition("\n")[2]))


def try_test(relay: Relay, task_id: str, case: str) -> None:
    """Loads the test in the judge's Python. With a submission, the service would retry a broken test for minutes.

    The test runs up to its first call of the function. Tests that are larger than 192 KiB compressed are skipped.
    """
    packed = base64.b64encode(zlib.compress(case.encode())).decode()
    if len(packed) > RUN_INPUT_BYTES:
        print(f"The test of {task_id} is too large to be tried before its samples.", file=sys.stderr)
        return
    body: RunBody = {
        "language": "python",
        "source": INTERACTOR,
        "cases": [{"input": packed}],
        # The highest limits of a run.
        "time_limit_ms": 10_000,
        "memory_limit_mib": 1024,
    }
    run = relay.run(body)
    if run["state"] != "finished":
        raise BenchmarkError(f"The judge has not run the test of {task_id}. See `judge-relay status`.")
    result = run["cases"][0]
    if result.get("exit_code") != 0:
        cause = last_line(result["error_output"]["text"]) or run["verdict"]
        advice = "Correct the task."
        if "No module named" in str(cause):
            advice = "Install the module for the judge's Python, as docs/reference/languages.md shows for NumPy."
        raise BenchmarkError(f"The test of {task_id} cannot run: {cause}\n{advice}")


def upload(relay: Relay, task: Task, limits: Limits) -> str:
    """Returns the id of the task's problem. A changed task or limit gives another id, and so new submissions."""
    case = json.dumps({"entry_point": task.entry_point, "setup": task.setup, "test": task.test})
    files = {"1.in": case, "1.out": "", "interactor.py": INTERACTOR, "include/python/main.py": DRIVER}
    # The id becomes a part of a URL, in which some proxies decode an escaped slash.
    name = re.sub(r"[^A-Za-z0-9]+", "-", task.id)[:40]
    problem = f"{name}-{digest(task.id, files, limits)[:16]}"
    try:
        relay.problem(problem)
    except RelayError as error:
        if error.status != HTTPStatus.NOT_FOUND:
            raise
        try_test(relay, task.id, case)
        relay.upload_problem(problem, files, interactor="interactor.py", convention="icpc", **limits)
    return problem


def upload_all(relay: Relay, tasks: dict[str, Task], limits: Limits) -> dict[str, str]:
    """Returns the ids of the problems, by those of the tasks."""
    problems = {}
    with ThreadPoolExecutor(PARALLEL_UPLOADS) as pool:
        for task_id, problem in pool.map(lambda task: (task.id, upload(relay, task, limits)), tasks.values()):
            problems[task_id] = problem
            progress("uploaded", len(problems), len(tasks))
    return problems


def judge(relay: Relay, samples: list[Sample], problems: dict[str, str]) -> list[Outcome]:
    """A known key returns its earlier submission, so nothing is judged twice."""
    programs: dict[str, SourceSubmissionBody] = {}
    for number, sample in enumerate(samples, 1):
        problem = problems[sample.task_id]
        key = digest(number, sample.source, problem)
        # The service refuses an empty source, but a model that wrote nothing has simply failed.
        source = sample.source if sample.source.strip() else "pass"
        programs[key] = {"problem_id": problem, "user_id": "model", "language": "python", "source": source}
    answers = relay.submit_many(programs.items())
    ids = [answer["id"] for answer in answers if not isinstance(answer, RelayError)]
    ended = iter(relay.wait_for_verdicts(ids, on_progress=lambda done, total: progress("ended", done, total)))
    return [answer if isinstance(answer, RelayError) else next(ended) for answer in answers]


def cause_of(submission: SubmissionAnswer) -> str:
    """The last line that the failed test or sample has written, if any."""
    if failure := submission.get("checker_failure"):
        return last_line(failure["error_output"]["text"]) or failure["message"]
    if submission.get("verdict") == "runtime_error":
        return last_line("".join(one["error_output"]["text"] for one in submission.get("explanations", [])))
    return last_line("".join(case.get("extraMessage") or "" for case in submission["cases"]))


def report(relay: Relay, samples: list[Sample], outcomes: list[Outcome], *, explain_all: bool) -> list[list[bool]]:
    """Prints the verdicts. Returns for each task which of its samples have passed."""
    passes = defaultdict(list)
    for number, (sample, outcome) in enumerate(zip(samples, outcomes, strict=True), 1):
        name = f"Sample {number} of {sample.task_id}"
        if isinstance(outcome, RelayError):
            print(f"{name} has no verdict: {outcome}", file=sys.stderr)
            continue
        has_passed = outcome.get("verdict") == "accepted"
        cause = "" if has_passed else cause_of(relay.submission(outcome["id"]))
        if outcome["state"] != "judged":
            print(f"{name} is {outcome['state']}: submission {outcome['id']}. {cause}", file=sys.stderr)
            continue
        print(number, sample.task_id, outcome["verdict"])
        passes[sample.task_id].append(has_passed)
        may_be_right = "cannot be sent" in cause or "No module named" in cause
        if cause and (explain_all or may_be_right):
            print(f"{name}: {cause}", file=sys.stderr)
    if sum(map(len, passes.values())) < len(samples):
        raise BenchmarkError("There is no pass@k, because those samples have no verdict.")
    return list(passes.values())


def pass_at(k: int, passes: list[list[bool]]) -> float:
    """The chance that k samples of a task, drawn without replacement, do not all fail."""
    return sum(1 - comb(task.count(False), k) / comb(len(task), k) for task in passes) / len(passes)


def main() -> None:
    arguments = parse_arguments()
    tasks = read_tasks(arguments.tasks)
    samples = read_samples(arguments.samples, tasks) if arguments.samples else list(map(reference_of, tasks.values()))
    limits = {"time_limit_ms": arguments.time_limit_ms, "memory_limit_mib": arguments.memory_limit_mib}
    relay = Relay(os.environ["RELAY"], os.environ["TOKEN"])
    outcomes = judge(relay, samples, upload_all(relay, tasks, limits))
    passes = report(relay, samples, outcomes, explain_all=arguments.samples is None)
    for k in 1, 5, 10, 100:
        if k <= min(map(len, passes)):
            print(f"pass@{k} {pass_at(k, passes):.4f}")


if __name__ == "__main__":
    try:
        main()
    except (BenchmarkError, RelayError) as failure:
        sys.exit(str(failure))
