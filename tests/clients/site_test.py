"""The Python package as a course site uses it. `run` names this file, because it needs the real judger."""

import os
import tempfile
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
        self.assertEqual(RELAY.wait_for_rejudge(batch["id"], timeout=120)["state"], "done")
        self.assertEqual(RELAY.submission(made)["verdict"], "accepted")
        self.assertEqual(RELAY.rejudge_batch(version["id"], outdated)["id"], batch["id"])

    def test_comparison(self) -> None:
        problem = "python-compared"
        RELAY.upload_problem(problem, [("14", "41")])
        body = PROGRAM | {"problem_id": problem}
        made = [RELAY.submit(f"{problem}-{user}", body | {"user_id": user})["id"] for user in ["ann", "bob"]]
        RELAY.wait_for_verdicts(made)
        RELAY.upload_problem(problem, [("14", "42")])
        outdated = {"problem_id": problem, "outdated": True}
        self.assertEqual(RELAY.preview_rejudge(outdated)["count"], 2)
        discarded = RELAY.compare_rejudge("python-discarded", outdated)["id"]
        self.assertEqual(RELAY.cancel_rejudge(discarded)["state"], "cancelled")

        batch = RELAY.compare_rejudge(problem, outdated)["id"]
        self.assertEqual(RELAY.wait_for_rejudge(batch, timeout=120)["state"], "compared")
        changes = [(one["before"], one["after"]) for one in RELAY.rejudge_differences(batch)]
        self.assertEqual(changes, [("wrong_answer", "accepted")] * 2)
        RELAY.apply_rejudge(batch, except_=made[:1])
        self.assertEqual(RELAY.wait_for_rejudge(batch, timeout=120)["state"], "done")
        self.assertEqual([RELAY.submission(one)["verdict"] for one in made], ["wrong_answer", "accepted"])

    def test_verification(self) -> None:
        for answer, passes in ("42", True), ("41", False):
            files = {"1.in": "14", "1.out": answer, "submissions/accepted/triple.py": PROGRAM["source"]}
            RELAY.upload_problem("python-verified", files)
            verification = RELAY.verify_problem("python-verified", timeout_seconds=120)
            self.assertEqual((verification["passed"], len(verification["solutions"])), (passes, 1))

    def test_erasure(self) -> None:
        name = "python-erased"
        RELAY.upload_problem(name, [("14", "42")])
        made = RELAY.submit(name, PROGRAM | {"problem_id": name, "user_id": name})["id"]
        RELAY.wait_for_verdict(made)
        self.assertEqual(RELAY.erase_user(name, dry_run=True)["submissions"], 1)
        self.assertFalse(RELAY.erase_user(name, course_id=7)["found"])
        erasure = RELAY.erase_user(name)
        self.assertTrue(erasure["found"] and erasure["finished"])
        self.assertRaisesRegex(RelayError, "404", RELAY.submission, made)

    def test_webhook(self) -> None:
        url = os.environ["RELAY"] + "/healthz"
        endpoint = RELAY.create_webhook("python", url, event_types=["Unused"])
        self.assertEqual((endpoint["secret"][:6], endpoint["event_types"]), ("whsec_", ["Unused"]))
        self.assertRaisesRegex(RelayError, "409", RELAY.create_webhook, "python", url)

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
