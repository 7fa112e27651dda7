"""Part of the model: what a program earns, and how scores are converted and combined."""

from dataclasses import dataclass
from decimal import ROUND_HALF_UP, Decimal

from steps import GROUPS, Mode, Program, Push, Upload

# The cases, the limits, the checker and the points. Only these decide whether something is outdated.
Fingerprint = tuple[str, int, bool, int | tuple[int, ...] | None]


def fingerprint(version: Upload) -> Fingerprint:
    return version.cases, version.time_limit_ms, version.has_checker, version.points


def rounded(number: Decimal, places: int = 6) -> Decimal:
    return number.quantize(Decimal(10) ** -places, ROUND_HALF_UP)


@dataclass(frozen=True)
class Points:
    """What can be earned. The groups are named by their position, so equally many groups have the same names."""

    total: int
    groups: tuple[int, ...] = ()


@dataclass(frozen=True)
class Score:
    total: Decimal
    out_of: Points
    groups: tuple[Decimal, ...] = ()


@dataclass(frozen=True)
class Verdict:
    name: str
    score: Score | None
    # None for an imported verdict without a source, which is never outdated.
    fingerprint: Fingerprint | None

    @property
    def is_accepted(self) -> bool:
        return self.name == "accepted"

    @property
    def has_compiled(self) -> bool:
        return self.name != "compile_error"

    @property
    def merit(self) -> Decimal:
        return self.score.total / self.score.out_of.total if self.score else Decimal(self.is_accepted)


@dataclass(frozen=True)
class Scale:
    """What a table converts its scores to."""

    points: Points
    mode: Mode


def points_of(version: Upload) -> Points | None:
    if isinstance(version.points, tuple):
        assert len(version.points) == len(version.cases) <= len(GROUPS)
        return Points(sum(version.points), version.points)
    return None if version.points is None else Points(version.points)


def judge(program: Program, version: Upload) -> Verdict:
    passed = [case in (program or "") for case in version.cases]
    name = "compile_error" if program is None else "accepted" if all(passed) else "wrong_answer"
    points, score = points_of(version), None
    if points and points.groups:
        groups = tuple(Decimal(worth * has_passed) for worth, has_passed in zip(points.groups, passed, strict=True))
        score = Score(sum(groups, Decimal()), points, groups)
    elif points:
        score = Score(rounded(Decimal(points.total * sum(passed)) / len(passed)), points)
    return Verdict(name, score, fingerprint(version))


def goes_live(push: Push) -> bool:
    solution = push.version.model_solution
    is_verified = solution is not None and judge(solution, push.version).is_accepted
    return not push.is_broken and (is_verified or not push.verifies)


def with_group_shares(score: Score, points: Points) -> Score:
    """If the score has the same groups as `points`, each group keeps its share. Any other score stays as it is."""
    if not points.groups or len(score.groups) != len(points.groups):
        return score
    shares = zip(score.groups, score.out_of.groups, points.groups, strict=True)
    groups = tuple(rounded(earned * new / old) for earned, old, new in shares)
    return Score(sum(groups, Decimal()), points, groups)


def best(scores: list[Score], scale: Scale) -> tuple[Decimal, list[int]]:
    """The result of these scores, which are in the order of time, and the places of the earliest that reach it."""
    scores = [with_group_shares(score, scale.points) for score in scores]
    ways = []
    for place, score in enumerate(scores):
        share = Decimal(scale.points.total) / score.out_of.total
        ways.append((rounded(score.total * share), [place]))
        if scale.mode == "max_subtask" and score.groups:
            alike = [other for other in range(place + 1) if scores[other].out_of == score.out_of]
            bests = [max((scores[one].groups[group], -one) for one in alike) for group in range(len(score.groups))]
            total = sum((earned for earned, _ in bests), Decimal())
            ways.append((rounded(total * share), sorted({-one for earned, one in bests if earned})))
    return max(ways, key=lambda way: way[0])
