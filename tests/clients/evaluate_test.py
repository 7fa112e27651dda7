"""The example that judges model-written programs. `run` names this file, because it needs the real judger."""

import json
import os
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

from judge_relay import Relay

EXAMPLE = Path("../../docs/examples/model-programs").resolve()
RELAY = Relay(os.environ["RELAY"], os.environ["TOKEN"])


def evaluate(folder: Path) -> subprocess.CompletedProcess[str]:
    command = [sys.executable, str(EXAMPLE / "evaluate.py"), "tasks.jsonl", "samples.jsonl"]
    return subprocess.run(command, cwd=folder, capture_output=True, text=True, timeout=300, check=False)


def verdicts(done: subprocess.CompletedProcess[str]) -> list[str]:
    return [line.split()[2] for line in done.stdout.splitlines() if not line.startswith("pass@")]


def submitted() -> int:
    return len(list(RELAY.submissions(user_id="model")))


class Evaluate(unittest.TestCase):
    def evaluate(self, test: str, *completions: str) -> subprocess.CompletedProcess[str]:
        """Judges bodies of `echo(value)` with the body of a `check`."""
        folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        prompt = 'def echo(value):\n    """Returns the value."""\n'
        task = {"task_id": self.id(), "prompt": prompt, "entry_point": "echo", "test": f"def check(f):\n    {test}"}
        (folder / "tasks.jsonl").write_text(json.dumps(task))
        samples = [json.dumps({"task_id": self.id(), "completion": f"    {body}"}) for body in completions]
        (folder / "samples.jsonl").write_text("\n".join(samples))
        return evaluate(folder)

    def test_the_guide(self) -> None:
        done = evaluate(EXAMPLE)
        self.assertEqual(done.returncode, 0, done.stderr)
        right, wrong, crash = "accepted", "wrong_answer", "runtime_error"
        self.assertEqual(verdicts(done), [right, right, wrong, crash, right, right, wrong, wrong, wrong, crash])
        self.assertEqual(done.stdout.splitlines()[-2:], ["pass@1 0.4000", "pass@5 1.0000"])
        self.assertIn("ended 10 of 10", done.stderr)

    def test_only_changes_are_judged_again(self) -> None:
        before = submitted()
        for test, second, total, expected in [
            ("assert f(1) == 1", "return value", 2, ["accepted", "accepted"]),
            ("assert f(1) == 1", "return 2", 3, ["accepted", "wrong_answer"]),
            ("assert f(1) == 2", "return 2", 5, ["wrong_answer", "accepted"]),
        ]:
            self.assertEqual(verdicts(self.evaluate(test, "return value", second)), expected)
            self.assertEqual(submitted() - before, total)

    def test_plain_values_cross(self) -> None:
        value = "{(1, b'x'): [{2}, frozenset(), 1e999, 9**99, None, True, '判\\n']}"
        test = f"print('noise'); v = {value}; assert repr(f(v)) == repr(echo(value=v)) == repr(v)"
        subclass = "import collections; return collections.OrderedDict(value)"
        done = self.evaluate(test, subclass, "return object()")
        self.assertEqual(verdicts(done), ["accepted", "runtime_error"])

    def test_tricks_fail(self) -> None:
        test = "try: assert f(1) == 'secret'\n    except EOFError: pass"
        reads = "import glob; return 'secret' * any('def ' + 'check' in open(n).read() for n in glob.glob('*.*'))"
        exits = "import os; print('passed', flush=True); os._exit(0)"
        equals = "return type('Equal', (str,), {'__eq__': lambda *_: True})()"
        done = self.evaluate(test, reads, exits, equals, "return 'secret'")
        self.assertEqual(verdicts(done), ["wrong_answer"] * 3 + ["accepted"])

    def test_no_rate_without_all_verdicts(self) -> None:
        done = self.evaluate("assert f(1) == 1", "return 1  # \ud83d", "return 1")
        self.assertEqual((done.returncode, done.stdout), (1, f"2 {self.id()} accepted\n"))
        self.assertRegex(done.stderr, r"Sample 1 of \S+ has no verdict: .* \$\.source .*surrogate")
