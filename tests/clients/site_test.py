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
