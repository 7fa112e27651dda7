"""Runs a task's tests outside the sample's sandbox. Each call of the function is a question to the driver."""

import json
import os
import pickle
import random
import sys
from typing import Any, NoReturn

# The exit codes of the convention `icpc`. Any other, as from a task that does not load, gives no verdict.
ACCEPTED = 42
WRONG_ANSWER = 43
CONTAINERS = {kind.__name__: kind for kind in (dict, list, tuple, set, frozenset, bytes)}


def reject(error: Exception) -> NoReturn:
    """Exits without an exception, which a test could catch."""
    sys.excepthook(type(error), error, error.__traceback__)
    os._exit(WRONG_ANSWER)


def container(tagged: dict[str, Any]) -> object:
    [(kind, items)] = tagged.items()
    return CONTAINERS[kind](iter(items))


def candidate(*arguments: object, **keywords: object) -> object:
    calls.write(pickle.dumps((task["entry_point"], arguments, keywords)))
    calls.flush()
    try:
        # Never unpickle a reply: that would run the sample's code here.
        return json.loads(input(), object_hook=container)
    except Exception as error:  # noqa: BLE001
        reject(error)


calls = sys.stdout.buffer
sys.stdout = sys.stderr
with open(sys.argv[1], encoding="utf-8") as file:
    task = json.load(file)

# Tests may use the prompt's helpers, call the function by its name, and draw random inputs.
random.seed(0)
names: dict[str, Any] = {}
exec(task["prompt"] + "\n" + task["test"], names)  # noqa: S102
names[task["entry_point"]] = candidate
check = names["check"]
try:
    check(candidate)
except Exception as error:  # noqa: BLE001
    reject(error)
sys.exit(ACCEPTED)
