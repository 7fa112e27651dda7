"""The reference model: what has happened, and how each action changes it. `tables.py` derives the results from it.

It shares no code with the service and does no I/O. The service only supplies IDs and times of arrival, and says how far
a killed action got.
"""

from dataclasses import dataclass, field
from datetime import datetime
from typing import Literal

from memory import Participant, Question, Scaling, Student
from scoring import Fingerprint, Points, Scale, Verdict, fingerprint, judge, points_of
from steps import TENANT, Grade, Program, Scope, Selection, Target, Upload


@dataclass(eq=False)
class Submission:
    id: str
    user: str
    problem: str
    scope: Scope
    program: Program
    arrival: datetime
    submitted_at: datetime | None = None
    verdict: Verdict | None = None
    is_imported: bool = False
    has_source: bool = True
    # A grading submitted it as a main file.
    is_handed_in: bool = False
    is_canceled: bool = False
    # By an operator or a grading, apart from any disqualification.
    is_excluded: bool = False
    is_expired: bool = False
    # When the newest rejudge or cancellation was requested, by the model's clock.
    requested: int = 0
    # When it got its verdict, by the same clock. It's 0 for an imported verdict.
    judged: int = 0
    # An operator left its verdict out of comparisons with these versions.
    kept_for: tuple[Fingerprint | None, ...] = ()

    def time(self, trusts: bool = True) -> datetime:
        return min(self.arrival, self.submitted_at) if trusts and self.submitted_at else self.arrival


@dataclass
class Download:
    judged: int
    # With this version, somebody has earned something, or the teacher has confirmed that nobody did.
    cleared_for: Fingerprint | None = None

    @property
    def stands(self) -> bool:
        """Otherwise, it may be the wrong week's."""
        return self.judged < 3 or self.cleared_for is not None


@dataclass
class HandIn:
    submission: Submission
    student: Student
    graded_at: datetime
    download: Download
    # The grading found a reason of its own to withhold it, so only another grading can release it.
    needs_grading: bool
    # The last decision about its verdict.
    is_withheld: bool


@dataclass
class Comparison:
    selection: Selection
    requested: int
    verdicts: dict[Submission, Verdict]

    def is_overtaken(self, one: Submission) -> bool:
        return one.requested > self.requested


@dataclass
class Model:
    versions: dict[str, Upload] = field(default_factory=dict)
    # When each problem's fingerprint last changed.
    changed: dict[str, int] = field(default_factory=dict)
    submissions: list[Submission] = field(default_factory=list)
    targets: dict[Target, Submission] = field(default_factory=dict)
    disqualifications: set[tuple[str, Scope]] = field(default_factory=set)
    comparisons: dict[int, Comparison] = field(default_factory=dict)
    # The points that a contest or course keeps for a problem.
    scales: dict[tuple[Scope, str], Scale] = field(default_factory=dict)
    # By scope and problem, and then by user.
    gradings: dict[tuple[Scope, str], dict[str, HandIn]] = field(default_factory=dict)
    scalings: dict[tuple[Scope, str], Scaling] = field(default_factory=dict)
    confirmations: set[tuple[Scope, str, Fingerprint]] = field(default_factory=set)
    # The scope, user and problem of everything that has ever been solved.
    balloons: set[tuple[Scope, str, str]] = field(default_factory=set)
    # The manual leaves these open: a problem's totals after its expired submissions were erased, and a user's balloons
    # for a problem after an import or a partial erasure.
    open_totals: set[str] = field(default_factory=set)
    open_balloons: set[tuple[str, str]] = field(default_factory=set)
    clock: int = 0

    # What counts

    def stored(self) -> list[Submission]:
        return [one for one in self.submissions if not one.is_expired]

    def find(self, target: Target) -> Submission | None:
        found = self.targets.get(target)
        return found if found in self.stored() else None

    def is_disqualified(self, one: Submission) -> bool:
        covering = (user == one.user and scope.covers(one.scope) for user, scope in self.disqualifications)
        return not one.is_expired and any(covering)

    def is_excluded(self, one: Submission) -> bool:
        return one.is_excluded or self.is_disqualified(one)

    def is_standing(self, one: Submission) -> bool:
        return not (one.is_expired or self.is_excluded(one))

    def counted(self, scope: Scope = TENANT) -> list[tuple[Submission, Verdict]]:
        within = [one for one in self.submissions if scope.covers(one.scope) and not self.is_excluded(one)]
        return [(one, one.verdict) for one in within if one.verdict]

    def current(self, problem: str) -> Fingerprint:
        return fingerprint(self.versions[problem])

    def is_outdated(self, one: Submission) -> bool:
        if one.is_expired or not one.verdict or not one.verdict.fingerprint:
            return False
        return self.current(one.problem) not in (one.verdict.fingerprint, *one.kept_for)

    def hand_in(self, scope: Scope, problem: str, user: str) -> HandIn | None:
        return self.gradings.get((scope, problem), {}).get(user)

    def hand_ins(self, scope: Scope, problem: str) -> dict[str, HandIn]:
        """What the stored grading shows and remembers. An expired hand-in only matters for the results."""
        hand_ins = self.gradings.get((scope, problem), {})
        return {user: one for user, one in hand_ins.items() if not one.submission.is_expired}

    def points(self, scope: Scope, problem: str) -> int | None:
        scale = self.scale(scope, problem)
        return scale.points.total if scale else None

    def scale(self, scope: Scope, problem: str) -> Scale | None:
        points = points_of(self.versions[problem])
        return self.scales.get((scope, problem), Scale(points, self.versions[problem].mode)) if points else None

    # Actions

    def tick(self) -> int:
        self.clock += 1
        return self.clock

    def upload(self, version: Upload) -> None:
        if version.problem not in self.versions or fingerprint(version) != self.current(version.problem):
            self.changed[version.problem] = self.tick()
        self.versions[version.problem] = version

    def add(self, one: Submission, target: Target | None) -> None:
        self.submissions.append(one)
        if target:
            self.targets[target] = one
        if one.is_imported:
            self.open_balloons.add((one.user, one.problem))

    def give(self, one: Submission, verdict: Verdict, requested: int) -> None:
        one.verdict, one.requested, one.is_canceled, one.kept_for = verdict, requested, False, ()
        one.judged = self.tick()
        hand_in = self.hand_in(one.scope, one.problem, one.user)
        if hand_in and hand_in.submission is one:
            hand_in.is_withheld = True

    def judge(self, one: Submission) -> None:
        self.give(one, judge(one.program, self.versions[one.problem]), self.tick())

    def cancel(self, one: Submission) -> None:
        """A canceled rejudge of a verdict leaves no trace."""
        if one.verdict is None:
            one.requested, one.is_canceled = self.tick(), True

    def select(self, selection: Selection) -> list[Submission]:
        named = [self.find(target) for target in selection.targets]
        return [
            one
            for one in self.stored()
            if one.has_source
            and (one in named if named else not one.is_canceled)
            and selection.scope.covers(one.scope)
            and selection.problem in (None, one.problem)
            and selection.user in (None, one.user)
            and (self.is_outdated(one) or not selection.only_outdated)
        ]

    def move_to_current_points(self, selection: Selection) -> None:
        if selection.user or selection.targets:
            return
        for scope in selection.scope.parts():
            for problem in [selection.problem] if selection.problem else self.versions:
                # Without a score so far, it has nothing to move.
                if (scope, problem) in self.scales and (scale := self.scale(TENANT, problem)):
                    self.scales[scope, problem] = scale

    def rejudge_batch(self, selection: Selection) -> None:
        self.move_to_current_points(selection)
        for one in self.select(selection):
            self.judge(one)

    def compare(self, name: int, selection: Selection) -> None:
        verdicts = {one: judge(one.program, self.versions[one.problem]) for one in self.select(selection)}
        self.comparisons[name] = Comparison(selection, self.tick(), verdicts)

    def can_apply(self, name: int, left_out: list[Submission]) -> bool:
        verdicts = self.comparisons[name].verdicts.items()
        return all(new.fingerprint == self.current(one.problem) for one, new in verdicts if one not in left_out)

    def apply(self, name: int, left_out: list[Submission]) -> None:
        comparison = self.comparisons.pop(name)
        self.move_to_current_points(comparison.selection)
        for one, verdict in comparison.verdicts.items():
            if comparison.is_overtaken(one):
                continue
            if one in left_out:
                one.kept_for += (verdict.fingerprint,)
            else:
                self.give(one, verdict, comparison.requested)

    def can_expire(self, one: Submission) -> bool:
        return not any(one in comparison.verdicts for comparison in self.comparisons.values())

    def expire(self, one: Submission) -> None:
        one.is_excluded, one.is_expired = self.is_excluded(one), True

    def erase(self, user: str, scope: Scope) -> None:
        for one in [one for one in self.submissions if one.user == user and scope.covers(one.scope)]:
            self.submissions.remove(one)
            for comparison in self.comparisons.values():
                comparison.verdicts.pop(one, None)
            if one.is_expired:
                self.open_totals.add(one.problem)
            if scope != TENANT:
                self.open_balloons.add((user, one.problem))
        self.disqualifications -= {one for one in self.disqualifications if one[0] == user and scope.covers(one[1])}
        self.balloons -= {one for one in self.balloons if one[1] == user and scope.covers(one[0])}
        for (graded, _), hand_ins in self.gradings.items():
            if scope.covers(graded):
                hand_ins.pop(user, None)

    # Gradings

    def handed_in(self, scope: Scope, problem: str, user: str, program: Program) -> Submission | None:
        """A grading doesn't submit the same main file twice."""
        earlier = (one for one in self.stored() if one.is_handed_in and one.program == program)
        return next((one for one in earlier if (one.scope, one.problem, one.user) == (scope, problem, user)), None)

    def begin_grading(self, scope: Scope, problem: str, rejudges: bool) -> None:
        self.move_to_current_points(Selection(problem, scope))
        if rejudges:
            for one in self.select(Selection(problem, scope, only_outdated=True)):
                self.judge(one)

    def user_of(self, step: Grade, participant: Participant) -> str:
        hand_ins, namesake = self.hand_ins(step.scope, step.problem), f"{participant.name} ({participant.number})"
        if namesake in hand_ins:
            return namesake
        stored = hand_ins.get(participant.name)
        if stored and stored.student.participant != participant and step.same_students is False:
            return namesake
        return participant.name

    def admit(self, step: Grade, user: str, new: Student) -> Literal["admitted", "declined"] | Question:
        """Whether a grading may replace what's stored for this user."""
        if not (stored := self.hand_ins(step.scope, step.problem).get(user)):
            return "admitted"
        if stored.student.participant != new.participant and step.same_students is None:
            return "same_students"
        returning = stored.student.returning(new.content, stored.download.stands)
        if not returning or step.replace_hand_ins:
            return "admitted"
        if step.replace_hand_ins is False:
            stored.student.declined |= returning
        return "declined" if returning & stored.student.declined else "replace_hand_ins"

    def store_grading(
        self, mains: dict[Submission, Student], drafts: list[Submission], graded_at: datetime, held: int
    ) -> None:
        """`held` hand-ins had another participant number. That's what the wrong week's download looks like."""
        download = Download(sum(map(self.is_reviewable, mains)) + held)
        for one, student in mains.items():
            assert one.verdict
            merits = [draft.verdict.merit for draft in drafts if draft.user == one.user and draft.verdict]
            is_beaten = max(merits, default=0) > one.verdict.merit
            needs_grading = is_beaten or (self.is_excluded(one) and not one.verdict.is_accepted)
            earlier = self.hand_in(one.scope, one.problem, one.user)
            was_released = earlier is not None and earlier.submission is one and not earlier.is_withheld
            if earlier and not earlier.submission.is_expired:
                earlier.student.hand_in(student.participant, student.content, earlier.download.stands)
                student = earlier.student
            hand_in = HandIn(one, student, graded_at, download, needs_grading, needs_grading or not was_released)
            self.gradings.setdefault((one.scope, one.problem), {})[one.user] = hand_in

    def remove_student(self, scope: Scope, problem: str, user: str) -> None:
        del self.gradings[scope, problem][user]
        for one in self.stored():
            if one.is_handed_in and (one.scope, one.problem, one.user) == (scope, problem, user):
                one.is_excluded = True

    def delete_grading(self, scope: Scope, problem: str) -> None:
        del self.gradings[scope, problem]
        self.scalings.pop((scope, problem), None)
        self.confirmations = {one for one in self.confirmations if one[:2] != (scope, problem)}

    def is_reviewable(self, one: Submission) -> bool:
        """Whether it counts with a verdict of the current version, so that its grade depends on the proof."""
        is_current = one.verdict is not None and one.verdict.fingerprint == self.current(one.problem)
        return is_current and self.is_standing(one)

    def reviewable(self, scope: Scope, problem: str) -> list[HandIn]:
        return [one for one in self.gradings.get((scope, problem), {}).values() if self.is_reviewable(one.submission)]

    def is_proven(self, scope: Scope, problem: str) -> bool:
        version, current = self.versions[problem], self.current(problem)
        if (scope, problem, current) in self.confirmations:
            return True
        if version.model_solution is not None:
            return judge(version.model_solution, version).is_accepted
        judged = [
            (one.user, verdict.is_accepted)
            for one, verdict in self.counted(scope)
            if one.problem == problem
            # Of an expired submission, only an accept is known, and when it was earned.
            and (
                verdict.is_accepted and one.judged > self.changed[problem]
                if one.is_expired
                else verdict.fingerprint == current
            )
        ]
        return 10 * len({user for user, is_accepted in judged if is_accepted}) >= len({user for user, _ in judged})

    def is_suspect(self, hand_in: HandIn) -> bool:
        """Whether three hand-ins of its download were judged, and none has earned anything."""
        one, download = hand_in.submission, hand_in.download
        hand_ins = self.gradings[one.scope, one.problem].values()
        remaining = [other.submission for other in hand_ins if other.download is download]
        remaining = [other for other in remaining if not other.is_expired]
        judged = sum(map(self.is_reviewable, remaining)) + max(download.judged - len(remaining), 0)
        return judged >= 3 and download.cleared_for != self.current(one.problem)

    def lacks_proof(self, hand_in: HandIn) -> bool:
        one = hand_in.submission
        return self.is_reviewable(one) and (self.is_suspect(hand_in) or not self.is_proven(one.scope, one.problem))

    def confirm(self, scope: Scope, problem: str, users: list[str] | None = None) -> None:
        """Confirms what's missing now, for the hand-ins of these users or else for all."""
        for hand_in in self.reviewable(scope, problem):
            if users is None or hand_in.submission.user in users:
                if self.is_suspect(hand_in):
                    hand_in.download.cleared_for = self.current(problem)
                if not self.is_proven(scope, problem):
                    self.confirmations.add((scope, problem, self.current(problem)))

    def review(self, scope: Scope, problem: str) -> None:
        hand_ins, current = self.reviewable(scope, problem), self.current(problem)
        for one in hand_ins:
            if one.submission.verdict and one.submission.verdict.merit:
                one.download.cleared_for = current
        for one in self.gradings[scope, problem].values():
            # A kept verdict is an operator's decision, so it doesn't need a proof.
            if current in one.submission.kept_for and self.is_standing(one.submission):
                one.is_withheld = one.needs_grading
        for one in hand_ins:
            one.is_withheld = one.needs_grading or self.lacks_proof(one)

    # What follows from any action without anybody asking

    def first_scales(self) -> dict[tuple[Scope, str], set[Scale]]:
        """The points of the scores that count in a contest or course that doesn't have points of its own yet."""
        found: dict[tuple[Scope, str], set[Scale]] = {}
        for one, verdict in self.counted():
            if verdict.score and (current := self.scale(TENANT, one.problem)):
                points = verdict.score.out_of
                scale = current if points == Points(current.points.total) else Scale(points, current.mode)
                for scope in one.scope.parts():
                    if (scope, one.problem) not in self.scales:
                        found.setdefault((scope, one.problem), set()).add(scale)
        return found

    def settle(self) -> None:
        for key, (scale,) in self.first_scales().items():
            self.scales[key] = scale
        for one, verdict in self.counted():
            if verdict.is_accepted:
                self.balloons |= {(scope, one.user, one.problem) for scope in [TENANT, *one.scope.parts()]}
        for scope, problem in self.gradings:
            self.review(scope, problem)
