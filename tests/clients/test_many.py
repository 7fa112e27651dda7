"""Many submissions in the Python package: against a running service, and a model of it that counts requests."""

import json
import os
import unittest
import uuid
from typing import Any

import httpx
from judge_relay import Relay, RelayError

RELAY = Relay(os.environ["RELAY"], os.environ["TOKEN"])


class Service(unittest.TestCase):
    def setUp(self) -> None:
        self.problem = uuid.uuid4().hex
        RELAY.upload_problem(self.problem, {"cases/1.in": "1", "cases/1.out": b"1"})

    def program(self, source: str) -> Any:
        return {"problem_id": self.problem, "user_id": "many", "language": "cpp", "source": source}

    def test_submit_wait_and_list(self) -> None:
        sources = ["// verdict: wa", "\ud83d", "#" * 9_000_000, "// verdict: never", "// verdict: ac"]
        pairs = [(f"{self.problem}-{at}", self.program(source)) for at, source in enumerate(sources)]
        wrong, half, huge, never, right, taken = RELAY.submit_many([*pairs, (pairs[0][0], self.program("other"))])
        self.assertEqual([half.status, huge.status, taken.status], [422, 413, 409])
        self.assertIn("422: $.source must", str(half))
        self.assertEqual(RELAY.submit(*pairs[0])["id"], wrong["id"])

        ids = [wrong["id"], never["id"], right["id"]]
        self.assertRaises(TimeoutError, RELAY.wait_for_verdicts, ids, timeout=0)
        RELAY.cancel(never["id"])
        ended = RELAY.wait_for_verdicts(ids, timeout=120)
        self.assertEqual([one["verdict"] for one in ended], ["wrong_answer", None, "accepted"])
        self.assertRaisesRegex(RelayError, "404", RELAY.wait_for_verdicts, [*ids, str(uuid.uuid4())])

        listed = RELAY.submissions(problem_id=self.problem, from_="2001-01-01T00:00:00Z", limit=2)
        self.assertEqual([one["id"] for one in listed], sorted(ids, reverse=True))
        self.assertEqual(list(RELAY.submissions(external_id=[])), [])

    def test_half_a_character_is_refused(self) -> None:
        self.assertRaisesRegex(RelayError, "422.*surrogate", RELAY.submit, "half", self.program("\\\ud83d"))
        self.assertRaisesRegex(RelayError, "422.*ASCII", RELAY.submit, "\ud83d", self.program(""))
        for field, call in {
            "the id": lambda: RELAY.upload_problem("\ud83d", [("1", "1")]),
            "query name": lambda: RELAY.upload_problem(self.problem, [("1", "1")], name="\ud83d"),
            "query external_id": lambda: list(RELAY.submissions(external_id=["1", "\udfff"])),
            "the text of 1.out": lambda: RELAY.upload_problem(self.problem, [("1", "\ud83d")]),
            "the file name": lambda: RELAY.upload_problem(self.problem, {"\ud83d.in": "1"}),
        }.items():
            with self.assertRaisesRegex(RelayError, f"{field} .*surrogate") as raised:
                call()
            self.assertTrue(raised.exception.is_refusal)
        RELAY.upload_problem(self.problem, [("\U0001f600", b"\xed\xa0\xbd")], name="\U0001f600", keep_bytes=True)


class Model(unittest.TestCase):
    """Submissions are numbers. A wait judges those up to its own, and then 150 of another client arrive."""

    def setUp(self) -> None:
        self.states: list[str] = []
        self.requests = 0
        self.batches: list[int] = []
        self.largest_batch = 500
        self.relay = Relay("http://127.0.0.1", "token")
        self.relay.http = httpx.Client(base_url="http://127.0.0.1", transport=httpx.MockTransport(self.answer))

    def summary(self, number: int) -> dict[str, str]:
        return {"id": f"{number:06}", "state": self.states[number]}

    def answer(self, request: httpx.Request) -> httpx.Response:
        self.requests += 1
        query = request.url.params
        if request.method == "POST":
            items = json.loads(request.content)["items"]
            self.batches.append(len(items))
            answers = [{"status": 202, "submission": {"id": item["idempotency_key"]}} for item in items]
            return httpx.Response(200 if len(items) <= self.largest_batch else 503, json={"items": answers})
        if request.url.path == "/v1/submissions":
            page = range(int(query.get("after", len(self.states))))[::-1][: int(query["limit"])]
            after = str(page[-1]) if page[-1] else None
            return httpx.Response(200, json={"items": list(map(self.summary, page)), "next": after})
        number = int(request.url.path.rpartition("/")[2])
        if int(query["wait"]):
            self.states[: number + 1] = [state.replace("pending", "judged") for state in self.states[: number + 1]]
            self.states += ["pending"] * 150
        return httpx.Response(200, json=self.summary(number))

    def test_batches_are_split(self) -> None:
        for count, size, batches in (0, 1, []), (201, 1, [100, 100, 1]), (5, 250_000, [3, 2]):
            self.batches.clear()
            self.relay.submit_many((str(key), {"source": "#" * size}) for key in range(count))
            self.assertEqual(self.batches, batches)

    def test_a_503_halves_the_batch(self) -> None:
        self.largest_batch = 3
        with self.assertLogs("judge_relay"):
            made = self.relay.submit_many((key, {}) for key in "abcde")
        self.assertEqual(([one["id"] for one in made], self.batches), (list("abcde"), [5, 3, 2]))

    def test_a_wait_needs_few_requests(self) -> None:
        self.states = ["judged"] * 5000 + ["parked"] + ["pending"] * 1999
        ids = [f"{number:06}" for number in range(5000, 7000)]
        progress = []
        ended = self.relay.wait_for_verdicts([*ids, ids[0]], on_progress=lambda *counts: progress.append(counts))
        self.assertEqual([one["id"] for one in ended], [*ids, ids[0]])
        self.assertEqual([one["state"] for one in ended], ["parked", *["judged"] * 1999, "parked"])
        self.assertEqual((progress[0], progress[-1]), ((1, 2000), (2000, 2000)))
        self.assertLess(self.requests, 60)

    def test_a_slow_submission_hides_no_progress(self) -> None:
        def on_progress(ended: int, total: int) -> None:
            self.assertLess(self.requests, 100)
            self.states[:total] = ["judged" if ended == total - 1 else "judging"] + ["judged"] * (total - 1)

        self.states = ["judging"] * 500
        self.relay.wait_for_verdicts([f"{number:06}" for number in range(500)], on_progress=on_progress)

    def test_old_submissions_are_read_singly(self) -> None:
        self.states = ["pending"] * 9000
        self.assertEqual(self.relay.wait_for_verdicts([]), [])
        ended = self.relay.wait_for_verdicts(["000001", "004000"])
        self.assertEqual([one["state"] for one in ended], ["judged"] * 2)
        self.assertLess(self.requests, 10)
