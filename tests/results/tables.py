"""Part of the model: the results that follow from what has happened."""

from collections import Counter
from dataclasses import dataclass
from datetime import datetime
from decimal import Decimal

from model import HandIn, Model, Submission
from scoring import best, rounded
from steps import TENANT, Scope


@dataclass(frozen=True)
class Query:
    scope: Scope
    deadline: datetime | None = None
    trusts: bool = True

    def is_in_time(self, one: Submission) -> bool:
        return self.deadline is None or one.time(self.trusts) < self.deadline


@dataclass
class Cell:
    # All lists are in the order of time.
    entries: list[Submission]
    hand_ins: list[Submission]
    accepts: list[Submission]
    # Those that make up the result.
    earners: list[Submission]
    score: Decimal | None
    max_score: int | None
    is_withheld: bool
    teacher_grade: Decimal | None

    @property
    def earner(self) -> Submission | None:
        return self.earners[-1] if self.earners else None

    @property
    def stored(self) -> list[Submission]:
        return [one for one in self.entries if not one.is_expired]

    @property
    def attempts(self) -> int:
        before = self.entries[: self.entries.index(self.earner)] if self.earner else self.entries
        return sum(one.verdict is not None and one.verdict.has_compiled for one in before)

    @property
    def exported(self) -> list[Submission]:
        if self.score or self.accepts:
            return self.earners
        hand_ins = [one for one in self.hand_ins if not one.is_expired]
        return (hand_ins or self.hand_ins or self.stored or self.entries)[-1:]


def candidates(model: Model, scope: Scope) -> list[Submission]:
    """What can count, or will once it's judged. Only scores and accepts outlive their submissions."""
    within = [one for one in model.submissions if scope.covers(one.scope)]
    return [
        one
        for one in within
        if not one.is_canceled
        and not model.is_excluded(one)
        and (not one.is_expired or (one.verdict and (one.verdict.score or one.verdict.is_accepted)))
    ]


def cells(model: Model, query: Query) -> dict[tuple[str, str], Cell]:
    """By user and problem."""
    entries: dict[tuple[str, str], list[tuple[Submission, HandIn | None]]] = {}
    for one in sorted(candidates(model, query.scope), key=lambda one: (one.time(query.trusts), one.id)):
        hand_in = model.hand_in(one.scope, one.problem, one.user)
        if hand_in and not (query.is_in_time(hand_in.submission) and one.time(query.trusts) < hand_in.graded_at):
            hand_in = None
        if query.is_in_time(one) and (hand_in is None or hand_in.submission is one):
            entries.setdefault((one.user, one.problem), []).append((one, hand_in))
    return {key: cell_of(model, query.scope, key[1], found) for key, found in entries.items()}


def cell_of(model: Model, scope: Scope, problem: str, entries: list[tuple[Submission, HandIn | None]]) -> Cell:
    withheld = [one for one, hand_in in entries if hand_in and hand_in.is_withheld]
    verdicts = [(one, one.verdict) for one, _ in entries if one.verdict and one not in withheld]
    accepts = [one for one, verdict in verdicts if verdict.is_accepted]
    scored = [(one, verdict.score) for one, verdict in verdicts if verdict.score]
    earners, score, max_score = accepts[:1], None, None
    if scored and (scale := model.scale(scope, problem)):
        score, places = best([score for _, score in scored], scale)
        earners, max_score = [scored[place][0] for place in places], scale.points.total
    hand_ins = [one for one, hand_in in entries if hand_in]
    is_withheld = bool(withheld) and not earners
    # It only shows beside the result that it differs from.
    shown = [hand_in for one, hand_in in entries if hand_in and not one.is_expired and (one in earners or not earners)]
    teacher_grade = shown[-1].student.cell.teacher_grade if shown else None
    return Cell([one for one, _ in entries], hand_ins, accepts, earners, score, max_score, is_withheld, teacher_grade)


def late_submissions(model: Model, query: Query) -> int:
    return sum(not one.is_expired and not query.is_in_time(one) for one in candidates(model, query.scope))


def verdict_counts(model: Model, scope: Scope, only_expired: bool = False) -> Counter[str]:
    """By user. A contest or course doesn't count compile errors."""
    counted = [one for one, verdict in model.counted(scope) if scope == TENANT or verdict.has_compiled]
    return Counter(one.user for one in counted if one.is_expired or not only_expired)


def solved(model: Model, scope: Scope) -> set[tuple[str, str]]:
    """The users and problems with an accepted verdict, whatever a grading says."""
    return {(one.user, one.problem) for one, verdict in model.counted(scope) if verdict.is_accepted}


def out_of(model: Model, scope: Scope, problem: str) -> int | None:
    """What a full grade is worth. A pass-fail problem has no worth until a worksheet gives it one."""
    points, scaling = model.points(scope, problem), model.scalings.get((scope, problem))
    return scaling.maximum if scaling and (scaling.scales or not points) else points


def grade(model: Model, hand_in: HandIn) -> Decimal | bool | None:
    """The judge's points, scaled if the teacher chose that, or else whether a pass-fail problem is solved."""
    one = hand_in.submission
    if hand_in.is_withheld or model.is_excluded(one) or not one.verdict:
        return None
    scale, full = model.scale(one.scope, one.problem), out_of(model, one.scope, one.problem)
    if not full:
        return one.verdict.is_accepted
    if not (scale and one.verdict.score):
        return Decimal(full * one.verdict.is_accepted)
    points = best([one.verdict.score], scale)[0]
    scaling = model.scalings.get((one.scope, one.problem))
    return rounded(points * full / scale.points.total, 2) if scaling and scaling.scales else points


def kept_grade(model: Model, hand_in: HandIn) -> Decimal | None:
    """The teacher's grade, as long as it differs from the judge's."""
    kept, judged = hand_in.student.cell.teacher_grade, grade(model, hand_in)
    return None if judged is not None and kept == rounded(Decimal(judged), 2) else kept


def gradebook_grade(model: Model, hand_in: HandIn) -> Decimal | None:
    found = grade(model, hand_in)
    return None if found is None or model.is_outdated(hand_in.submission) else rounded(Decimal(found), 2)
