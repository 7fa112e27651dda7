"""Runs beside a sample, and calls its function for the interactor. It knows no test, and decides nothing."""

import importlib
import json
import os
import pickle


def plain(value: object) -> object:
    """The value for JSON. A container names its built-in type, so a Counter arrives as a dict."""
    for kind in dict, list, tuple, set, frozenset, bytes:
        if isinstance(value, kind):
            items = value.items() if isinstance(value, dict) else value
            return {kind.__name__: [plain(item) for item in items]}
    return value


# The pipes stay open until the process ends. Otherwise a crash could count as a wrong answer.
with open(os.dup(0), "rb", closefd=False) as calls, open(os.dup(1), "w", closefd=False) as replies:
    # What the sample reads and prints is no part of the dialogue.
    os.dup2(os.open(os.devnull, os.O_RDONLY), 0)
    os.dup2(2, 1)
    solution = importlib.import_module("solution")
    while calls.peek():
        name, arguments, keywords = pickle.load(calls)
        result = getattr(solution, name)(*arguments, **keywords)
        print(json.dumps(plain(result)), file=replies, flush=True)
