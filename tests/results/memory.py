"""Part of the model: what a stored grading remembers, and what it has to ask the teacher."""

from copy import deepcopy
from dataclasses import dataclass, field
from decimal import Decimal
from typing import Literal

from steps import Worksheet

# The parameter that answers it.
Question = Literal["update_grades", "ignore_times", "replace_hand_ins", "same_students"]
# The names and texts of one student's files, starting with the main file.
Content = tuple[tuple[str, str], ...]
# The download, which a filling doesn't have, and the worksheet.
Inputs = tuple[bytes | None, str]


@dataclass(frozen=True, order=True)
class Participant:
    name: str
    number: int


@dataclass(frozen=True)
class Scaling:
    # None is pass-fail.
    points: int | None
    maximum: int
    scales: bool


def choose_scaling(earlier: Scaling | None, points: int | None, maximum: int, answer: bool | None) -> Scaling | None:
    """None if the teacher has to answer first."""
    unscaled = Scaling(points, maximum, scales=False)
    if answer is not None:
        return Scaling(points, maximum, answer)
    if earlier and earlier.scales:
        return Scaling(points, maximum, scales=True)
    return unscaled if points in (None, maximum) or earlier == unscaled else None


@dataclass
class GradeCell:
    """What we know about a student's row in the worksheet."""

    # The oldest first.
    writes: list[tuple[Decimal, Inputs]] = field(default_factory=list)
    teacher_grade: Decimal | None = None
    submission_time: str | None = None

    def fill(
        self, found: Decimal | None, time: str, grade: Decimal | None, maximum: int, options: Worksheet, inputs: Inputs
    ) -> Decimal | Question | None:
        """Returns the grade to write or the question to ask. None leaves the cell alone."""
        if self.submission_time not in (None, time) and not options.ignore_times:
            return "ignore_times"
        self.submission_time = time
        if found == grade:
            self.teacher_grade = None
            return None

        written = [one for one, _ in self.writes]
        is_too_high = grade is not None and grade > maximum
        if found is None or not options.keep_grades:
            is_ours = True
        elif found == self.teacher_grade or found not in written:
            is_ours = False
        elif found == written[-1] or grade is None or (grade, inputs) in self.writes:
            is_ours = True
        elif options.update_grades is None:
            self.teacher_grade = None
            return None if is_too_high else "update_grades"
        else:
            is_ours = options.update_grades

        self.teacher_grade = None if is_ours else found
        if not is_ours or grade is None or is_too_high:
            return None
        self.writes.append((grade, inputs))
        return grade


@dataclass
class Student:
    participant: Participant
    content: Content
    cell: GradeCell = field(default_factory=GradeCell)
    # The earlier hand-ins that a standing one has replaced, and those that only withheld downloads have displaced.
    replaced: set[Content] = field(default_factory=set)
    displaced: set[Content] = field(default_factory=set)
    # The teacher chose the later hand-in over these.
    declined: set[Content] = field(default_factory=set)
    # The last standing hand-in that was displaced, and what we knew about its row at that time.
    last_standing: tuple[Content, GradeCell] | None = None

    def returning(self, content: Content, stands: bool) -> set[Content]:
        """The replaced hand-ins that these files would bring back. `stands` is about the current hand-in."""
        replaced = self.replaced | self.displaced if stands else self.replaced
        # The main file is enough to recognize one, unless a hand-in that may stay or return has it too.
        allowed = {one[0] for one in {self.content} | self.displaced - replaced}
        return {one for one in replaced if one == content or (one[0] == content[0] and one[0] not in allowed)}

    def hand_in(self, participant: Participant, content: Content, stands: bool) -> None:
        if stands and content != self.content:
            self.replaced |= self.displaced
            self.last_standing = self.content, deepcopy(self.cell)
        if participant != self.participant:
            self.participant, self.cell = participant, GradeCell()
        if content == self.content:
            return
        returning = self.returning(content, stands=True)
        self.displaced.add(self.content)
        for contents in (self.replaced, self.displaced, self.declined):
            contents -= returning
        self.content, self.cell = content, GradeCell(self.cell.writes)
        if self.last_standing and self.last_standing[0] == content:
            self.cell, self.last_standing = self.last_standing[1], None
