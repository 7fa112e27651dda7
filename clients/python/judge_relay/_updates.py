"""Decides what an event changes in a site's row, by the rule in docs/guides/events.md. Nothing here does I/O."""

import re
from dataclasses import dataclass
from datetime import UTC, datetime, timedelta
from typing import Self, TypedDict

from ._calls import Call, find, submission
from ._errors import RelayError
from .schema import Event, GroupScore, SubmissionState, SubmissionSummary

_EPOCH = datetime(1970, 1, 1, tzinfo=UTC)
_STATE_AFTER = {"SubmissionJudged": SubmissionState.JUDGED.value, "SubmissionParked": SubmissionState.PARKED.value}


class RowUpdate(TypedDict):
    """What to store in your row of a submission. Store all of it in one statement."""

    state: str
    verdict: str | None
    score: float | None
    max_score: float | None
    groups: list[GroupScore] | None
    time_max_ms: int | None
    time_total_ms: int | None
    memory_max_bytes: int | None
    excluded: bool
    marker: str


@dataclass(frozen=True)
class _Marker:
    """How far a row has followed its submission. Sites store its text, which is the same in the TypeScript client."""

    submission_id: str
    sequence: int
    time_ms: int

    @classmethod
    def parse(cls, text: str) -> Self:
        if not (parts := re.fullmatch(r"([^:]+):(\d+):(\d+)", text)):
            raise ValueError(f"{text!r} isn't a marker; pass the marker of the row's last update, or None at first")
        return cls(parts[1], int(parts[2]), int(parts[3]))

    def __str__(self) -> str:
        return f"{self.submission_id}:{self.sequence}:{self.time_ms}"

    def covers(self, other: Self) -> bool:
        is_same_submission = self.submission_id == other.submission_id
        return is_same_submission and self.sequence >= other.sequence and self.time_ms >= other.time_ms

    def follows(self, other: Self) -> bool:
        is_same_submission = self.submission_id == other.submission_id
        return is_same_submission and self.sequence > other.sequence and self.time_ms > other.time_ms

    def merged(self, other: Self | None) -> Self:
        """A marker that also covers `other`, if that belongs to the same submission."""
        if other is None or other.submission_id != self.submission_id:
            return self
        return type(self)(self.submission_id, max(self.sequence, other.sequence), max(self.time_ms, other.time_ms))


def update_for(event: Event, marker: str | None) -> Call[RowUpdate | None]:
    stored = _Marker.parse(marker) if marker else None
    if event["aggregate_type"] != "submission":
        return None
    arrived = _Marker(event["aggregate_id"], event["sequence"], _milliseconds(event["timestamp"]))
    if stored and stored.covers(arrived):
        return None
    if event["type"] == "SubmissionJudged" and (stored is None or arrived.follows(stored)):
        return _from_event(event, arrived)

    # Either the event is missing some fields, or a data loss has made it impossible to tell whether it's newer.
    current = yield from _look_up(event, stored)
    if current is None:
        is_newest = stored is None or arrived.time_ms >= stored.time_ms
        return _from_event(event, arrived.merged(stored)) if is_newest else None
    # With the time of the submission's last change in the marker, events that are still on their way can't undo it.
    reached = _Marker(current["id"], 0, _milliseconds(current["updated_at"])).merged(arrived).merged(stored)
    return None if stored and stored.covers(reached) else _from_submission(current, reached)


def _look_up(event: Event, stored: _Marker | None) -> Call[SubmissionSummary | None]:
    """The row's submission. One that was lost and resent has a new ID, so only its external ID leads to it."""
    external_id = event["data"].get("external_id")
    if external_id is None or stored is None or stored.submission_id == event["aggregate_id"]:
        try:
            return (yield from submission(event["aggregate_id"], wait=0, version=None))
        except RelayError as error:
            # A gateway's 404 doesn't mean that the submission is gone.
            if error.status != 404 or not error.problem:
                raise
    return None if external_id is None else (yield from find(external_id))


def _from_submission(current: SubmissionSummary, marker: _Marker) -> RowUpdate:
    return {
        "state": current["state"],
        "verdict": current.get("verdict"),
        "score": current.get("score"),
        "max_score": current.get("max_score"),
        "groups": current.get("groups"),
        "time_max_ms": current.get("time_max_ms"),
        "time_total_ms": current.get("time_total_ms"),
        "memory_max_bytes": current.get("memory_max_bytes"),
        "excluded": current.get("excluded_at") is not None,
        "marker": str(marker),
    }


def _from_event(event: Event, marker: _Marker) -> RowUpdate | None:
    """Types other than SubmissionJudged only get here if the submission has been erased or has expired."""
    data = event["data"]
    state = _STATE_AFTER.get(event["type"], data.get("state"))
    verdict = data.get("verdict") or data.get("standing_verdict")
    excluded = data.get("erased") or data.get("excluded")
    # A parked or canceled rejudge doesn't say whether the verdict counts, so the row has to stay as it is.
    if state is None or (verdict and excluded is None):
        return None
    return {
        "state": state,
        "verdict": verdict,
        "score": data.get("score", data.get("standing_score")),
        "max_score": data.get("max_score", data.get("standing_max_score")),
        "groups": data.get("groups"),
        "time_max_ms": data.get("time_max_ms"),
        "time_total_ms": data.get("time_total_ms"),
        "memory_max_bytes": data.get("memory_max_bytes"),
        "excluded": bool(excluded),
        "marker": str(marker),
    }


def _milliseconds(time: str) -> int:
    return (datetime.fromisoformat(time) - _EPOCH) // timedelta(milliseconds=1)
