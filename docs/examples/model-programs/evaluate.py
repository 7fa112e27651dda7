"""`evaluate.py TASKS SAMPLES` prints each sample's verdict, and pass@k. After an interruption, start it again."""

import hashlib
import json
import os
import sys
from collections import defaultdict
from math import comb
from pathlib import Path
from statistics import mean
from typing import Any

from judge_relay import Relay, RelayError, SourceSubmissionBody

OPTIONS: dict[str, str | int] = {"interactor": "interactor.py", "convention": "icpc", "time_limit_ms": 3000}
DRIVER = Path(__file__).with_name("driver.py").read_text("utf-8")
INTERACTOR = Path(__file__).with_name("interactor.py").read_text("utf-8")


def rows(path: str) -> list[Any]:
    return [json.loads(line) for line in Path(path).read_bytes().splitlines() if line.strip()]


def digest(*parts: object) -> str:
    return hashlib.sha256(json.dumps(parts).encode()).hexdigest()


def progress(step: str, done: int, total: int) -> None:
    print(f"{step} {done} of {total}", end="\n" if done == total else "\r", file=sys.stderr)


if len(sys.argv) != 3:
    sys.exit(__doc__)
relay = Relay(os.environ["RELAY"], os.environ["TOKEN"])
tasks = {task["task_id"]: task for task in rows(sys.argv[1])}
samples = dict(enumerate(rows(sys.argv[2]), 1))
if unmatched := tasks.keys() ^ {sample["task_id"] for sample in samples.values()}:
    sys.exit(f"These tasks are in only one of the two files: {sorted(unmatched)}")

# A changed task becomes another problem, so its samples get other keys.
problems: dict[str, str] = {}
for task_id, task in tasks.items():
    files = {"1.in": json.dumps(task), "1.out": "", "interactor.py": INTERACTOR, "include/python/main.py": DRIVER}
    problems[task_id] = f"{task_id}-{digest(files, OPTIONS)[:16]}"
    relay.upload_problem(problems[task_id], files, **OPTIONS)
    progress("uploaded", len(problems), len(tasks))

# A known key returns its earlier submission, so nothing is judged twice.
programs: dict[str, SourceSubmissionBody] = {}
for number, sample in samples.items():
    problem = problems[sample["task_id"]]
    source = tasks[sample["task_id"]]["prompt"] + sample["completion"]
    key = digest(number, source, problem)
    programs[key] = {"problem_id": problem, "user_id": "model", "language": "python", "source": source}
outcomes = dict(zip(samples, relay.submit_many(programs.items()), strict=True))
ids = {number: made["id"] for number, made in outcomes.items() if not isinstance(made, RelayError)}
ended = relay.wait_for_verdicts(ids.values(), on_progress=lambda done, total: progress("ended", done, total))

results = dict(zip(ids, ended, strict=True))
passes: dict[str, list[bool]] = defaultdict(list)
unjudged = []
for number, sample in samples.items():
    result = results.get(number)
    if result and result["state"] == "judged":
        print(number, sample["task_id"], result["verdict"])
        passes[sample["task_id"]].append(result["verdict"] == "accepted")
    else:
        reason = f"submission {result['id']} is {result['state']}" if result else outcomes[number]
        unjudged.append(f"Sample {number} of {sample['task_id']} has no verdict: {reason}")
if unjudged:
    sys.exit("\n".join(unjudged))

# The chance that k samples of a task, drawn without replacement, do not all fail.
for k in 1, 5, 10, 100:
    if k <= min(map(len, passes.values()), default=0):
        print(f"pass@{k} {mean(1 - comb(one.count(False), k) / comb(len(one), k) for one in passes.values()):.4f}")
