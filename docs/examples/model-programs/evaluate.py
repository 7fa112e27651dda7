"""`evaluate.py TASKS SAMPLES` prints each sample's verdict, and pass@k. After an interruption, start it again."""

import json
import os
import sys
from hashlib import sha256
from math import comb
from pathlib import Path

from judge_relay import Relay, RelayError, SourceSubmissionBody

OPTIONS: dict[str, str | int] = {"interactor": "interactor.py", "convention": "icpc", "time_limit_ms": 3000}
DRIVER = Path(__file__).with_name("driver.py").read_text("utf-8")
INTERACTOR = Path(__file__).with_name("interactor.py").read_text("utf-8")


def progress(step: str, done: int, total: int) -> None:
    print(f"{step} {done} of {total}", end="\n" if done == total else "\r", file=sys.stderr)


if len(sys.argv) != 3:
    sys.exit(__doc__)
relay = Relay(os.environ["RELAY"], os.environ["TOKEN"])
task_lines, sample_lines = (filter(bytes.strip, Path(path).read_bytes().splitlines()) for path in sys.argv[1:])
tasks = {task["task_id"]: task for task in map(json.loads, task_lines)}
samples = [json.loads(line) for line in sample_lines]
if unmatched := tasks.keys() ^ {sample["task_id"] for sample in samples}:
    sys.exit(f"These tasks are in only one of the two files: {sorted(unmatched)}")

# A changed task becomes another problem, so its samples get other keys.
problems: dict[str, str] = {}
for task_id, task in tasks.items():
    files = {"1.in": json.dumps(task), "1.out": "", "interactor.py": INTERACTOR, "include/python/main.py": DRIVER}
    problems[task_id] = f"{task_id}-{sha256(json.dumps([files, OPTIONS]).encode()).hexdigest()[:16]}"
    relay.upload_problem(problems[task_id], files, **OPTIONS)
    progress("uploaded", len(problems), len(tasks))

# A known key returns its earlier submission, so nothing is judged twice.
programs: dict[str, SourceSubmissionBody] = {}
for number, sample in enumerate(samples, 1):
    problem = problems[sample["task_id"]]
    source = tasks[sample["task_id"]]["prompt"] + sample["completion"]
    key = sha256(json.dumps([number, source, problem]).encode()).hexdigest()
    programs[key] = {"problem_id": problem, "user_id": "model", "language": "python", "source": source}
outcomes = relay.submit_many(programs.items())
ids = [made["id"] for made in outcomes if not isinstance(made, RelayError)]
ended = relay.wait_for_verdicts(ids, on_progress=lambda done, total: progress("ended", done, total))

results = {result["id"]: result for result in ended}
passes: dict[str, list[bool]] = {task_id: [] for task_id in tasks}
for number, (sample, made) in enumerate(zip(samples, outcomes, strict=True), 1):
    if isinstance(made, RelayError):
        print(f"Sample {number} of {sample['task_id']} has no verdict: {made}", file=sys.stderr)
    elif (result := results[made["id"]])["state"] != "judged":
        print(f"Sample {number} of {sample['task_id']} is {result['state']}: submission {made['id']}", file=sys.stderr)
    else:
        print(number, sample["task_id"], result["verdict"])
        passes[sample["task_id"]].append(result["verdict"] == "accepted")
if sum(map(len, passes.values())) < len(samples):
    sys.exit("There is no pass@k, because those samples have no verdict.")

# The chance that k samples of a task, drawn without replacement, do not all fail.
for k in 1, 5, 10, 100:
    if k <= min(map(len, passes.values()), default=0):
        chances = [1 - comb(one.count(False), k) / comb(len(one), k) for one in passes.values()]
        print(f"pass@{k} {sum(chances) / len(chances):.4f}")
