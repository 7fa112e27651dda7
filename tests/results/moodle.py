"""The teacher's side of a grading: an assignment in Moodle, with its downloads and its worksheet."""

from collections import Counter, defaultdict
from collections.abc import Iterable
from decimal import Decimal

from memory import Content, Participant
from steps import Edit, Files

HEADINGS = (
    "Identifier,Full name,Status,Grade,Maximum grade,Grade can be changed,"
    "Last modified (submission),Last modified (grade)"
)


def participant_of(files: Files) -> Participant:
    return Participant(files.user, int(files.user, 36) + files.has_other_number)


class Assignment:
    def __init__(self) -> None:
        # Everything that each participant's cell has held, the oldest first.
        self.grades: defaultdict[Participant, list[Decimal | None]] = defaultdict(lambda: [None])
        self.submission_counts: Counter[Participant] = Counter()
        self.received: set[tuple[Participant, Content]] = set()

    def grade(self, participant: Participant) -> Decimal | None:
        return self.grades[participant][-1]

    def edit(self, participant: Participant, change: Edit) -> None:
        grades = self.grades[participant]
        match change:
            case "resubmit":
                self.submission_counts[participant] += 1
            case "clear the grade":
                grades.append(None)
            case "restore the earlier grade":
                grades += [one for one in grades if one not in (None, grades[-1])][-1:]
            case _:
                grades.append(Decimal(change))

    def submission_time(self, participant: Participant) -> str:
        return f"Monday, 7 January 2030, {participant.number % 10 + 1}:{self.submission_counts[participant]:02} AM"

    def download(self, contents: dict[Participant, Content]) -> dict[str, str]:
        """Files that no earlier download had are a new submission."""
        self.submission_counts.update(participant for participant, _ in contents.items() - self.received)
        self.received |= contents.items()
        return {
            f"{participant.name}_{participant.number}_assignsubmission_file/{name}": text
            for participant, content in contents.items()
            for name, text in content
        }

    def worksheet(self, participants: Iterable[Participant], maximum: int) -> str:
        lines = [HEADINGS]
        for one in sorted(participants):
            grade = "" if self.grade(one) is None else f"{self.grade(one):.2f}"
            cells = f'{grade},{maximum}.00,Yes,"{self.submission_time(one)}",-'
            lines.append(f"Participant {one.number},{one.name},Submitted for grading,{cells}")
        return "\n".join(lines) + "\n"
