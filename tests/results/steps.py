"""The steps of a history.

A step refers to an earlier one by its `name`. If that one is gone or doesn't fit, the step is skipped, so any part of a
history is a history too.
"""

from dataclasses import dataclass
from typing import Literal

Mode = Literal["max", "max_subtask"]
# The inputs that a program answers correctly, as in "02". None doesn't compile.
Program = str | None
# Just before the step with this name, long before the history, or in the future.
Time = int | Literal["long ago", "future"]
# A number is a grade that the teacher enters.
Edit = int | Literal["restore the earlier grade", "clear the grade", "resubmit"]

GROUPS = "abc"


@dataclass(frozen=True)
class Scope:
    """Without a contest and a course, it's the whole tenant."""

    contest: str | None = None
    course: str | None = None

    def covers(self, other: "Scope") -> bool:
        return self.contest in (None, other.contest) and self.course in (None, other.course)

    def named(self) -> dict[str, str]:
        return {kind: name for kind, name in [("contest", self.contest), ("course", self.course)] if name}

    def parts(self) -> list["Scope"]:
        """The contest and the course, each on its own."""
        return [Scope(**{kind: name}) for kind, name in self.named().items()]

    def __repr__(self) -> str:
        return f"Scope({', '.join(f'{kind}={name!r}' for kind, name in self.named().items())})"


TENANT = Scope()


@dataclass(frozen=True)
class Upload:
    problem: str
    # One input for each case. Each case is in a folder of its own, named by GROUPS.
    cases: str
    # The points that the cases share, or those of each folder. None is pass-fail.
    points: int | tuple[int, ...] | None
    mode: Mode = "max"
    time_limit_ms: int = 5000
    title: str = "Title"
    is_open: bool = False
    model_solution: str | None = None
    # It gives the same verdicts as the comparison.
    has_checker: bool = False


@dataclass(frozen=True)
class Push:
    """An upload of an existing problem that has to pass a trial or a verification first."""

    version: Upload
    # It has a checker that doesn't compile, in place of any other.
    is_broken: bool = False
    verifies: bool = False
    # The command is killed while it waits for the judge.
    kill: Literal["no", "yes", "and repeat"] = "no"


@dataclass(frozen=True)
class Submit:
    name: int
    user: str
    problem: str
    scope: Scope
    program: Program
    submitted_at: Time | None = None
    # It waits in a paused lane until it's canceled. To "look" is to compare everything in the meantime.
    cancel: Literal["no", "yes", "look"] = "no"


@dataclass(frozen=True)
class Import:
    name: int
    # The user and the program of each row. The verdict is the one that the current version would give.
    rows: tuple[tuple[str, str], ...]
    problem: str
    scope: Scope
    submitted_at: Time
    max_score: int | None = None
    has_sources: bool = False
    is_killed: bool = False


@dataclass(frozen=True)
class Target:
    """The submission that the step `name` made for this user."""

    name: int
    user: str


@dataclass(frozen=True)
class Selection:
    problem: str | None = None
    scope: Scope = TENANT
    user: str | None = None
    only_outdated: bool = False
    targets: tuple[Target, ...] = ()


@dataclass(frozen=True)
class Rejudge:
    target: Target
    is_canceled: bool = False


@dataclass(frozen=True)
class RejudgeBatch:
    selection: Selection
    # The service loses its connection to PostgreSQL halfway through the batch.
    is_killed: bool = False


@dataclass(frozen=True)
class Compare:
    name: int
    selection: Selection


@dataclass(frozen=True)
class Apply:
    comparison: int
    # These users keep their verdicts.
    except_users: tuple[str, ...] = ()
    is_killed: bool = False


@dataclass(frozen=True)
class Discard:
    comparison: int


@dataclass(frozen=True)
class Exclude:
    target: Target


@dataclass(frozen=True)
class Include:
    target: Target


@dataclass(frozen=True)
class ChangeUser:
    action: Literal["disqualify", "reinstate", "erase"]
    user: str
    scope: Scope
    is_killed: bool = False


@dataclass(frozen=True)
class Files:
    """One student's part of a download."""

    user: str
    main: Program
    draft: str | None = None
    # Moodle lists this name under a second participant number.
    has_other_number: bool = False


@dataclass(frozen=True)
class Worksheet:
    """The teacher exports Moodle's worksheet and sends it with these answers."""

    # By default, it matches the problem's points.
    maximum: int | None = None
    scale: bool | None = None
    update_grades: bool | None = None
    ignore_times: bool = False
    keep_grades: bool = True
    # Whether the filled file goes back to Moodle.
    is_imported: bool = True


@dataclass(frozen=True)
class Grade:
    name: int
    problem: str
    scope: Scope
    download: tuple[Files, ...]
    rejudges: bool = False
    confirms: bool = False
    worksheet: Worksheet | None = None
    replace_hand_ins: bool | None = None
    same_students: bool | None = None
    # Kill the command once it has made this many submissions. Such a grading has no worksheet or confirmation.
    killed_after: int | None = None


@dataclass(frozen=True)
class Confirm:
    problem: str
    scope: Scope


@dataclass(frozen=True)
class FillGradebook:
    problem: str
    scope: Scope
    worksheet: Worksheet = Worksheet()


@dataclass(frozen=True)
class EditWorksheet:
    """Something happens to a graded student's row in Moodle."""

    problem: str
    scope: Scope
    user: str
    change: Edit


@dataclass(frozen=True)
class RejudgeGrading:
    problem: str
    scope: Scope


@dataclass(frozen=True)
class DeleteGrading:
    problem: str
    scope: Scope
    # Remove only this student.
    user: str | None = None
    confirms: bool = True


@dataclass(frozen=True)
class Expire:
    """Retention deletes what these steps submitted."""

    names: tuple[int, ...]


@dataclass(frozen=True)
class Look:
    """Compare everything now. This also happens after the last step."""


Step = (
    Upload
    | Push
    | Submit
    | Import
    | Rejudge
    | RejudgeBatch
    | Compare
    | Apply
    | Discard
    | Exclude
    | Include
    | ChangeUser
    | Grade
    | Confirm
    | FillGradebook
    | EditWorksheet
    | RejudgeGrading
    | DeleteGrading
    | Expire
    | Look
)
