"""`update_for` in both clients. `run` names this file, because it needs the real judger.

Each trial delivers events to one row, and both clients must do exactly the same.
"""

import json
import os
import random
import re
import subprocess
import unittest
from concurrent.futures import ThreadPoolExecutor
from functools import partial
from itertools import combinations
from pathlib import Path
from typing import Any

import httpx
import psycopg
from judge_relay import Relay, RelayError

from histories import History, record

SEED = int(os.environ.get("TEST_SEED", "1"))
TRIALS = 60
RELAY = Relay(os.environ["RELAY"], os.environ["TOKEN"])
OFFLINE = Relay("http://127.0.0.1", "token")
FIELDS = ["state", "verdict", "score", "max_score", "groups", "time_max_ms", "time_total_ms", "memory_max_bytes"]

Json = dict[str, Any]
# An event, and the submissions that the service has when it arrives, newest first. None stands for a gateway's 404.
Delivery = tuple[Json, list[Json] | None]


def deliver(delivery: Delivery, marker: str | None) -> Json:
    """The same as in deliver.ts."""
    event, service = delivery
    step: Json = {"update": None, "requests": 0}

    def respond(request: httpx.Request) -> httpx.Response:
        step["requests"] += 1
        if service is None:
            return httpx.Response(404, text="no route")
        if request.url.path == "/v1/submissions":
            items = [one for one in service if one["external_id"] == request.url.params["external_id"]]
            return httpx.Response(200, json={"items": items})
        found = [one for one in service if request.url.path == f"/v1/submissions/{one['id']}"]
        return httpx.Response(200 if found else 404, json=found[0] if found else {"type": "urn:judge-relay:not-found"})

    OFFLINE.http = httpx.Client(base_url=OFFLINE.http.base_url, transport=httpx.MockTransport(respond), trust_env=False)
    try:
        step["update"] = OFFLINE.update_for(event, marker)
    except RelayError:
        step["error"] = "RelayError"
    return step


def row_of(submission: Json) -> Json:
    return {name: submission[name] for name in FIELDS} | {"excluded": submission["excluded_at"] is not None}


def rows_after(steps: list[Json]) -> list[Json]:
    return [{name: step["update"][name] for name in [*FIELDS, "excluded"]} for step in steps if step["update"]]


class Trials(unittest.TestCase):
    def run_trials(self, trials: list[list[Delivery]]) -> list[list[Json]]:
        results = []
        for trial in trials:
            steps, marker = [], None
            for delivery in trial:
                steps.append(deliver(delivery, marker))
                marker = (steps[-1]["update"] or {"marker": marker})["marker"]
            results.append(steps)
        sent = json.dumps([[{"event": event, "service": service} for event, service in trial] for trial in trials])
        printed = subprocess.check_output(["node", "generated/typescript/deliver.ts"], input=sent.encode())
        for in_python, in_typescript in zip(results, json.loads(printed), strict=True):
            self.assertEqual(in_python, in_typescript)
        return results


class RealHistories(Trials):
    """Set TEST_SEED to try other histories and other orders."""

    @classmethod
    def setUpClass(cls) -> None:
        cls.histories = record(RELAY, SEED)

    def setUp(self) -> None:
        self.random = random.Random(SEED)

    def shuffled(self, history: History, lost: list[Json]) -> list[Delivery]:
        """Every event arrives after it has happened, up to three times. Meanwhile, the service moves on."""
        last = len(history.states) - 1
        outage_end = self.random.randint(0, last)
        caused = [*zip(history.events, history.steps, strict=True), *((event, 0) for event in lost)]
        arrivals = [
            (max(outage_end, self.random.randint(step, self.random.choice([step, last]))), self.random.random(), event)
            for event, step in caused
            for _ in range(self.random.randint(1, 3))
        ]
        return [(event, [history.states[now]]) for now, _, event in sorted(arrivals, key=lambda one: one[:2])]

    def test_the_histories_are_varied(self) -> None:
        events = [event for history in self.histories for event in history.events]
        states = [state for history in self.histories for state in history.states]
        self.assertGreater({state["state"] for state in states}, {"judged", "parked", "cancelled"})
        self.assertEqual({event["data"].get("change") for event in events}, {None, "excluded", "included"})
        self.assertGreater(len({json.dumps(state["groups"]) for state in states if state["score"]}), 2)
        self.assertGreater(len({state["memory_max_bytes"] for state in states}), 1)

    def test_the_row_follows_the_submission(self) -> None:
        histories = self.histories * TRIALS
        trials = [self.shuffled(history, lost=[]) for history in histories]
        replays = [[(event, [history.states[-1]]) for event in history.events] for history in histories]
        results = self.run_trials([trial + replay for trial, replay in zip(trials, replays, strict=True)])
        for history, trial, steps in zip(histories, trials, results, strict=True):
            rows = rows_after(steps)
            self.assertEqual(rows[-1], row_of(history.states[-1]))
            # The row only takes on states that the submission has had, and never goes back to an earlier one.
            ahead = [row_of(state) for state in history.states]
            for row in rows:
                self.assertIn(row, ahead)
                ahead = ahead[ahead.index(row) :]
            self.assertEqual(steps[len(trial) :], [{"update": None, "requests": 0}] * len(history.events))

    def test_a_new_verdict_needs_no_request(self) -> None:
        trials = [
            [(event, [history.states[step]]) for event, step in zip(history.events, history.steps, strict=True)]
            for history in self.histories
        ]
        for trial, steps in zip(trials, self.run_trials(trials), strict=True):
            self.assertEqual(rows_after(steps), [row_of(state) for _, [state] in trial])
            expected = [0 if event["type"] == "SubmissionJudged" else 1 for event, _ in trial]
            self.assertEqual([step["requests"] for step in steps], expected)

    def test_the_row_recovers_from_a_data_loss(self) -> None:
        # One history is lost, and a later one takes its place under the same external ID, with or without a new ID.
        trials, expected = [], []
        for lost, later in combinations(self.histories, 2):
            for names in ["external_id"], ["external_id", "id"]:
                text = json.dumps([lost.events, lost.states[-1]])
                for name in names:
                    text = text.replace(lost.states[0][name], later.states[0][name])
                lost_events, lost_state = json.loads(text)
                for _ in range(TRIALS // 6):
                    before = self.random.sample(lost_events, self.random.randint(0, len(lost_events)))
                    trials.append([(event, [lost_state]) for event in before] + self.shuffled(later, lost_events))
                    expected.append(row_of(later.states[-1]))
        for steps, row in zip(self.run_trials(trials), expected, strict=True):
            self.assertEqual(rows_after(steps)[-1], row)

    def test_the_documented_handler_with_concurrent_events(self) -> None:
        readme = Path("../../clients/python/README.md").read_text()
        [code] = re.findall(r"```python\n(def apply_once.*?)```", readme, re.DOTALL)
        names = {"relay": RELAY}
        exec(code, names)  # noqa: S102
        connect = partial(psycopg.connect, os.environ["DATABASE_URL"], options="-c search_path=python_readme")

        def handle(event: Json) -> None:
            with connect(autocommit=True) as db:
                names["apply_once"](db, event)

        db = self.enterContext(connect(autocommit=True))
        db.execute("create schema python_readme")
        self.addCleanup(db.execute, "drop schema python_readme cascade")
        db.execute("create table solutions (id text, state text, verdict text, score real, excluded bool, marker text)")
        for history in self.histories:
            submission = history.states[-1]
            db.execute("insert into solutions values (%s)", [submission["external_id"]])
            # The service doesn't know this event's submission, which was lost before the site resent it.
            lost = self.histories[0].events[0] | {"aggregate_id": "01b94c3a-6a08-7e13-b7d4-52c09e6a1f38"}
            handle(lost | {"data": lost["data"] | {"external_id": submission["external_id"]}})
            with ThreadPoolExecutor(4) as pool:
                list(pool.map(handle, [event for event, _ in self.shuffled(history, lost=[])]))
            select = "select state, verdict, score, excluded from solutions where id = %s"
            expected = tuple(row_of(submission)[name] for name in ["state", "verdict", "score", "excluded"])
            self.assertEqual(db.execute(select, [submission["external_id"]]).fetchone(), expected)


def event(kind: str, sequence: int, second: int, of: str = "a", **data: object) -> Json:
    return {
        "type": kind,
        "aggregate_type": "submission",
        "aggregate_id": of,
        "sequence": sequence,
        "timestamp": f"2030-01-31T12:00:{second:02}.000999Z",
        "data": {"external_id": "7", **data},
    }


def submission(state: str, second: int, **fields: object) -> Json:
    known = {"id": "a", "external_id": "7", "state": state, "updated_at": f"2030-01-31T12:00:{second:02}Z"}
    return dict.fromkeys([*FIELDS, "excluded_at"]) | known | fields


class RareCases(Trials):
    """Each case begins with an accepted verdict that has the sequence 4 and happened at second 10."""

    def outcome(self, *deliveries: Delivery) -> tuple[object, ...]:
        first = event("SubmissionJudged", 4, 10, verdict="accepted", score=5, excluded=False)
        [steps] = self.run_trials([[(first, []), *deliveries]])
        if error := steps[-1].get("error"):
            return (error,)
        return tuple(rows_after(steps)[-1][name] for name in ["state", "verdict", "score", "excluded"])

    def test_any_event_of_a_submission_is_looked_up(self) -> None:
        service = [submission("pending", 20, verdict="accepted", excluded_at="2030-01-31T12:00:20Z")]
        for kind, sequence in ("SubmissionCancelled", 6), ("OfALaterVersion", 6), ("SubmissionJudging", 4):
            self.assertEqual(self.outcome((event(kind, sequence, 20), service)), ("pending", "accepted", None, True))
        own = event("OfTheSite", 6, 20) | {"aggregate_type": "user"}
        self.assertEqual(self.outcome((own, service)), ("judged", "accepted", 5, False))

    def test_a_clock_was_set_back(self) -> None:
        earlier = event("SubmissionJudged", 6, 5, verdict="wrong_answer", excluded=False)
        service = [submission("judged", 5, verdict="wrong_answer")]
        late = event("SubmissionJudged", 5, 15, verdict="runtime_error", excluded=False)
        for events in [earlier], [earlier, late]:
            self.assertEqual(self.outcome(*((one, service) for one in events))[1], "wrong_answer")

    def test_submissions_share_an_external_id(self) -> None:
        service = [submission("judged", 20, id="b", verdict="wrong_answer"), submission("parked", 30)]
        of_newer = event("SubmissionJudged", 2, 20, of="b", verdict="wrong_answer", excluded=False)
        of_older = event("SubmissionParked", 6, 30)
        self.assertEqual(self.outcome((of_newer, service), (of_older, service))[:2], ("judged", "wrong_answer"))
        # A site that keeps a row for each of them, or that sends no external IDs, gets the event's own submission.
        self.assertEqual(self.outcome((of_older, service))[0], "parked")
        self.assertEqual(self.outcome((event("SubmissionParked", 6, 30, external_id=None), service))[0], "parked")

    def test_the_submission_is_gone(self) -> None:
        standing = {"state": "judged", "standing_verdict": "accepted", "standing_score": 5}
        exclusion = event("SubmissionCancelled", 5, 20, excluded=True, **standing), []
        self.assertEqual(self.outcome(exclusion), ("judged", "accepted", 5, True))
        for later in event("SubmissionCancelled", 7, 30, **standing), event("SubmissionJudging", 7, 30):
            self.assertEqual(self.outcome(exclusion, (later, [])), ("judged", "accepted", 5, True))
        lost = event("SubmissionJudged", 9, 5, verdict="wrong_answer", excluded=False)
        self.assertEqual(self.outcome((lost, [])), ("judged", "accepted", 5, False))

    def test_blanked_events_never_count(self) -> None:
        verdict = event("SubmissionJudged", 6, 20, verdict="", excluded=True, erased=True)
        inclusion = event("SubmissionCancelled", 6, 20, state="judged", excluded=False, erased=True)
        for blanked in verdict, inclusion:
            self.assertEqual(self.outcome((blanked, [])), ("judged", None, None, True))

    def test_a_gateway_cannot_make_a_submission_disappear(self) -> None:
        cancelled = event("SubmissionCancelled", 5, 20, state="judged", external_id=None)
        self.assertEqual(self.outcome((cancelled, None)), ("RelayError",))

    def test_a_marker_is_checked(self) -> None:
        self.assertRaisesRegex(ValueError, "isn't a marker", OFFLINE.update_for, event("Any", 1, 1), "accepted")
        self.assertIsNotNone(OFFLINE.update_for(event("SubmissionJudged", 1, 1, verdict="v", excluded=False), ""))
