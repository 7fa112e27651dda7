"""The Python package as a course site uses it. `run` names this file, because it needs the real judger."""

import os
import tempfile
import time
import unittest
from pathlib import Path

from judge_relay import Relay, RelayError

RELAY = Relay(os.environ["RELAY"], os.environ["TOKEN"])
PROGRAM = {"language": "python", "source": "print(3 * int(input()))"}


class Site(unittest.TestCase):
    def test_languages(self) -> None:
        self.assertIn("python", [language["name"] for language in RELAY.languages()])

    def test_pairs(self) -> None:
        RELAY.upload_problem("python/判", [("1", "3"), (b"14", "42")], samples="2")
        cases = RELAY.run(PROGRAM | {"problem_id": "python/判"})["cases"]
        self.assertEqual([(case["verdict"], case["output"]["text"]) for case in cases], [("accepted", "42\n")])

    def test_further_files(self) -> None:
        run = RELAY.run({"language": "python", "source": "import util", "files": {"util.py": "print(42)"}})
        self.assertEqual(run["cases"][0]["output"]["text"], "42\n")

    def test_folder(self) -> None:
        folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        (folder / "sample").mkdir()
        (folder / "sample/1.in").write_text("0")
        (folder / "sample/1.out").symlink_to("1.in")
        RELAY.upload_problem("python", folder)
        self.assertEqual(RELAY.run(PROGRAM | {"problem_id": "python"})["verdict"], "accepted")

        (folder / "2.in").write_text("0")
        (folder / "2.out").symlink_to(__file__)
        self.assertRaisesRegex(RelayError, "link", RELAY.upload_problem, "python", folder)

    def test_results(self) -> None:
        RELAY.upload_problem("python-graded", [("14", "42")])
        for user in "ann", "bob":
            made = RELAY.submit(f"python-{user}", PROGRAM | {"problem_id": "python-graded", "user_id": user})["id"]
            self.assertEqual(RELAY.wait_for_verdict(made)["verdict"], "accepted")
            self.assertRaisesRegex(RelayError, "has a verdict", RELAY.cancel, made)
        rows = RELAY.results(problem_id="python-graded", limit=1)
        self.assertEqual([(row["user_id"], row["solved"]) for row in rows], [("ann", 1), ("bob", 1)])

    def test_disqualification(self) -> None:
        RELAY.upload_problem("python-jury", [("14", "42")])
        self.assertRaisesRegex(TypeError, "contest_id", RELAY.disqualify, "python-jury", contest_id=None)
        self.assertFalse(RELAY.disqualify("python-jury", contest_id=7, reason="tester")["existed"])
        self.assertIn(("python-jury", "7"), [(one["user_id"], one["contest_id"]) for one in RELAY.disqualifications()])
        body = PROGRAM | {"problem_id": "python-jury", "user_id": "python-jury", "scope": {"contest": "7"}}
        made = RELAY.submit("python-jury", body)["id"]
        self.assertTrue(RELAY.wait_for_verdict(made)["disqualified"])
        self.assertRaisesRegex(RelayError, "disqualified", RELAY.include, made)
        self.assertEqual(RELAY.reinstate("python-jury", contest_id=7)["submissions"], 1)
        self.assertEqual([RELAY.exclude(made)["excluded"], RELAY.include(made)["excluded"]], [True, False])

    def test_rejudges(self) -> None:
        problem = "python-edited"
        RELAY.upload_problem(problem, [("14", "41")])
        made = RELAY.submit(problem, PROGRAM | {"problem_id": problem, "user_id": "ann"})["id"]
        for _ in range(2):
            self.assertEqual(RELAY.rejudge("python-appeal", made, priority="high")["generation"], 2)
            self.assertEqual(RELAY.wait_for_verdict(made)["verdict"], "wrong_answer")

        version = RELAY.upload_problem(problem, [("14", "42")])
        outdated = {"problem_id": problem, "outdated": True}
        batch = RELAY.rejudge_batch(version["id"], outdated)
        deadline = time.monotonic() + 120
        while RELAY.submission(made, wait=1)["verdict"] != "accepted":
            self.assertLess(time.monotonic(), deadline)
        self.assertEqual(RELAY.rejudge_batch(version["id"], outdated)["id"], batch["id"])

    def test_open_problem(self) -> None:
        RELAY.upload_problem("python/open", [(str(n), str(3 * n)) for n in range(11)], open=True)
        rest = RELAY.problem("python/open", after=RELAY.problem("python/open")["next"])
        self.assertEqual([case["answer"]["text"] for case in rest["cases"]], ["30"])
        self.assertIsNone(rest["next"])
        self.assertEqual(len(RELAY.run(PROGRAM | {"problem_id": "python/open"})["cases"]), 10)

    def test_cancel_run(self) -> None:
        endless = {"source": "import time; time.sleep(99)", "time_limit_ms": 10_000, "user_id": "ann"}
        run = RELAY.start_run(PROGRAM | endless)
        RELAY.cancel_run(run["id"])
        self.assertEqual(RELAY.wait_for_run(run)["failure"]["cause"], "cancelled")
