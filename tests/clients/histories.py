"""Records what the running service does with a submission under random operator actions, for updates_test.py."""

import random
import uuid
from dataclasses import dataclass, field
from typing import Any

from judge_relay import Relay

LIMIT_SECONDS = 120
SOURCE = "import time; time.sleep(int(input())); print(1)"
JUDGED_HISTORIES = 4
ACTIONS = 6
JURY = f"jury-{uuid.uuid4()}"


@dataclass
class History:
    """`states` has the submission after each step. `steps[n]` is the step that caused `events[n]`."""

    states: list[dict[str, Any]] = field(default_factory=list)
    steps: list[int] = field(default_factory=list)
    events: list[dict[str, Any]] = field(default_factory=list)


class Recorder:
    """Submits a program for a problem of its own. The problem's answers and points change for each rejudge."""

    def __init__(
        self, relay: Relay, choices: random.Random, language: str, sleep_seconds: int = 0, user_id: str = "ann"
    ) -> None:
        self.relay = relay
        self.choices = choices
        self.history = History()
        self.name = uuid.uuid4().hex
        self.upload(sleep_seconds)
        body = {"problem_id": self.name, "user_id": user_id, "language": language, "source": SOURCE}
        self.id = relay.submit(self.name, body | {"external_id": self.name})["id"]

    def upload(self, sleep_seconds: int = 0) -> None:
        points = 10 * (len(self.history.states) + 1)
        cases = [(str(sleep_seconds), self.choices.choice("112")) for _ in range(2)]
        self.relay.upload_problem(self.name, cases, points=f"1={points},2={points}", time_limit_ms=60_000)

    def note(self, *, has_event: bool = True) -> None:
        if has_event:
            self.history.steps.append(len(self.history.states))
        self.history.states.append(self.relay.find(self.name))

    def await_end(self) -> None:
        self.relay.wait_for_verdict(self.id, timeout=LIMIT_SECONDS)
        self.note()

    def operate(self, action: str, *, has_event: bool = True) -> None:
        self.relay.http.post(f"/v1/admin/submissions/{self.id}:{action}").raise_for_status()
        self.note(has_event=has_event)

    def rejudge(self) -> None:
        self.upload()
        self.relay.rejudge(uuid.uuid4(), self.id)
        self.await_end()

    def start_a_long_rejudge(self) -> None:
        self.upload(sleep_seconds=LIMIT_SECONDS)
        self.relay.rejudge(uuid.uuid4(), self.id)
        self.note(has_event=False)

    def cancel_a_rejudge(self) -> None:
        self.start_a_long_rejudge()
        self.operate("cancel")

    def toggle_exclusion(self) -> None:
        self.operate("include" if self.history.states[-1]["excluded_at"] else "exclude")


def with_early_exclusions(relay: Relay, choices: random.Random) -> list[Recorder]:
    """One is excluded before its first verdict and included during a rejudge. The other is excluded on arrival."""
    unjudged = Recorder(relay, choices, "python", sleep_seconds=LIMIT_SECONDS)
    unjudged.operate("exclude", has_event=False)
    unjudged.rejudge()
    unjudged.start_a_long_rejudge()
    unjudged.operate("include")
    unjudged.rejudge()

    relay.disqualify(JURY)
    of_jury = Recorder(relay, choices, "python", user_id=JURY)
    of_jury.await_end()
    relay.reinstate(JURY)
    of_jury.note()
    relay.disqualify(JURY)
    of_jury.note()
    return [unjudged, of_jury]


def record(relay: Relay, seed: int) -> list[History]:
    """Each history begins after the previous one has ended."""
    choices = random.Random(seed)
    cursor = relay.http.get("/v1/events?after=now").json()["next"]
    # The judger only has Python, so it parks this submission.
    parked = Recorder(relay, choices, "cpp")
    parked.await_end()
    parked.operate("cancel")
    recorders = [parked]
    for _ in range(JUDGED_HISTORIES):
        judged = Recorder(relay, choices, "python")
        judged.await_end()
        for action in choices.sample([judged.rejudge, judged.cancel_a_rejudge, judged.toggle_exclusion] * 3, ACTIONS):
            action()
        recorders.append(judged)
    recorders += with_early_exclusions(relay, choices)

    by_id = {recorder.id: recorder.history for recorder in recorders}
    for _ in range(LIMIT_SECONDS):
        page = relay.http.get("/v1/events", params={"after": cursor, "wait": 1}).raise_for_status().json()
        cursor = page["next"]
        for event in page["items"]:
            by_id.get(event["aggregate_id"], History()).events.append(event)
        if all(len(history.events) == len(history.steps) for history in by_id.values()):
            return list(by_id.values())
    raise TimeoutError(f"the events don't match the steps: {by_id}")
