"""Makes a history from a seed. It uses only a few users, problems and scopes, so that the steps affect each other."""

import random
from collections.abc import Callable
from dataclasses import replace

from scoring import goes_live
from steps import (
    TENANT,
    Apply,
    ChangeUser,
    Compare,
    Confirm,
    DeleteGrading,
    Discard,
    EditWorksheet,
    Exclude,
    Expire,
    Files,
    FillGradebook,
    Grade,
    Import,
    Include,
    Look,
    Program,
    Push,
    Rejudge,
    RejudgeBatch,
    RejudgeGrading,
    Scope,
    Selection,
    Step,
    Submit,
    Target,
    Time,
    Upload,
    Worksheet,
)

USERS = ("ann", "bob", "cem")
CONTEST, COURSE = Scope(contest="final"), Scope(course="cs1")
SCOPES = (COURSE, CONTEST, TENANT, Scope("final", "cs1"))
CASES = ("01", "02", "012")
PROGRAMS: tuple[Program, ...] = ("012", "012", "01", "01", "02", "12", "0", "0", "1", "1", "2", "", None)
MODEL_SOLUTIONS = (None, None, "012", "01")
MAXIMUMS = (None, 20, 100)
# None of these is above any maximum.
HAND_GRADES = (0, 3, 5)
STEP_COUNT = 16


def history(seed: int) -> list[Step]:
    return Generator(seed).history()


class Generator:
    def __init__(self, seed: int) -> None:
        self.random = random.Random(seed)
        self.steps: list[Step] = []
        self.scope_weights = self.random.choice([(6, 2, 1, 1), (2, 6, 1, 1), (3, 3, 2, 2)])
        # Such a history mostly follows one assignment.
        self.is_about_grading = self.chance(0.4)
        self.maximum = self.random.choice(MAXIMUMS)
        self.scales = self.chance(0.5)

    def history(self) -> list[Step]:
        self.first_upload("p", is_scored=self.chance(0.85))
        if self.chance(0.3):
            self.first_upload("q", is_scored=self.chance(0.5))
        # Each history leaves out some kinds of steps, which lets the others go deeper.
        optional: list[tuple[Callable[[], None], float]] = [
            (self.push, 2.5),
            (self.import_rows, 1.5),
            (self.rejudge, 1),
            (self.rejudge_batch, 2),
            (self.compare, 2),
            (self.correct, 1),
            (self.submit_subtasks, 1),
            (self.exclude, 1.5),
            (self.disqualify, 1.5),
            (self.erase, 0.6),
            (self.grade, 3),
            (self.use_grading, 1.5),
            (self.expire, 1),
            (self.look, 0.5),
        ]
        kinds = [(self.submit, 4.0), (self.upload, 3.0), *(kind for kind in optional if self.chance(0.7))]
        self.submit()
        if self.is_about_grading:
            self.grade()
            kinds += [
                (self.change_grades, 14),
                (self.enter_grade, 6),
                (self.resubmit, 4),
                (self.change_maximum, 5),
                (self.return_to_download, 7),
                (self.change_number, 4),
                (self.delete_grading, 4),
            ]
        while len(self.steps) < STEP_COUNT:
            self.random.choices([add for add, _ in kinds], [weight for _, weight in kinds])[0]()
        return self.steps

    def chance(self, probability: float) -> bool:
        return self.random.random() < probability

    def name(self) -> int:
        return len(self.steps)

    def user(self) -> str:
        return self.random.choices(USERS, [4, 2, 1])[0]

    def problem(self) -> str:
        return self.random.choice([step.problem for step in self.steps if isinstance(step, Upload)])

    def versions(self, problem: str) -> list[Upload]:
        uploads = (step.version if isinstance(step, Push) and goes_live(step) else step for step in self.steps)
        return [step for step in uploads if isinstance(step, Upload) and step.problem == problem]

    def scope(self, count: int = len(SCOPES)) -> Scope:
        """One of the first `count` of SCOPES."""
        return self.random.choices(SCOPES[:count], self.scope_weights[:count])[0]

    def time(self) -> Time:
        names = [step.name for step in self.steps if isinstance(step, Submit | Grade)]
        return self.random.choice(names) if names and self.chance(0.8) else "long ago"

    def targets(self) -> list[Target]:
        targets = []
        for step in self.steps:
            if isinstance(step, Submit):
                targets.append(Target(step.name, step.user))
            elif isinstance(step, Import):
                targets += [Target(step.name, user) for user, _ in step.rows]
            elif isinstance(step, Grade):
                targets += [Target(step.name, files.user) for files in step.download]
        return targets

    def points(self, cases: str) -> int | tuple[int, ...]:
        if self.chance(0.3):
            return self.random.choice([10, 20])
        return tuple(self.random.choice([3, 7, 10]) for _ in cases)

    def selection(self) -> Selection:
        if self.chance(0.2):
            return Selection(scope=self.scope(), targets=(self.random.choice(self.targets()),))
        scope = self.scope()
        problem = self.problem() if scope == TENANT or self.chance(0.7) else None
        return Selection(problem, scope, self.user() if self.chance(0.2) else None, self.chance(0.4))

    def first_upload(self, problem: str, is_scored: bool) -> None:
        cases = self.random.choice(CASES)
        upload = Upload(problem, cases, None, model_solution=self.random.choice(MODEL_SOLUTIONS))
        if self.is_about_grading and self.chance(0.7):
            upload = replace(upload, model_solution="012")
        if is_scored:
            upload = replace(upload, points=self.points(cases), mode="max_subtask" if self.chance(0.6) else "max")
        self.steps.append(upload)

    def upload(self, problem: str | None = None) -> None:
        problem = problem or self.problem()
        versions = self.versions(problem)
        last = versions[-1]
        cases = self.random.choice([cases for cases in CASES if cases != last.cases])
        needs_points = isinstance(last.points, tuple) and len(cases) != len(last.cases)
        choices = [
            (replace(last, cases=cases, points=self.points(cases) if needs_points else last.points), 3),
            (replace(last, title=f"Title {self.name()}"), 1),
            (replace(last, is_open=not last.is_open), 0.3),
            (replace(last, time_limit_ms=last.time_limit_ms + 1000), 0.5),
            (replace(last, model_solution=self.random.choice(["012", "01", "0", None])), 1.5),
            (self.random.choice(versions[:-1] or versions), 1.5),
        ]
        if last.points is not None:
            choices.append((replace(last, points=self.points(last.cases)), 4))
            choices.append((replace(last, mode="max_subtask" if last.mode == "max" else "max"), 2))
        self.steps += self.random.choices([upload for upload, _ in choices], [weight for _, weight in choices])

    def push(self) -> None:
        """If only the model solution or the checker changes, the candidate resembles the current version."""
        problem = self.problem()
        if self.chance(0.5):
            self.upload(problem)
            version = self.steps.pop()
            assert isinstance(version, Upload)
        else:
            version = self.versions(problem)[-1]
        solution = self.random.choice(["012", "012", "01", "0", "2", None])
        choices = [
            Push(version, is_broken=True, verifies=self.chance(0.2)),
            Push(replace(version, has_checker=not version.has_checker)),
            Push(replace(version, model_solution=solution), verifies=True),
        ]
        step = self.random.choices(choices, [1, 1, 2])[0]
        if self.chance(0.35):
            step = replace(step, kill="and repeat" if self.chance(0.6) else "yes")
        self.steps.append(step)

    def submit(self) -> None:
        step = Submit(self.name(), self.user(), self.problem(), self.scope(), self.random.choice(PROGRAMS))
        if self.chance(0.4):
            step = replace(step, submitted_at="future" if self.chance(0.15) else self.time())
        if self.chance(0.12):
            step = replace(step, cancel="look" if self.chance(0.3) else "yes")
        self.steps.append(step)

    def import_rows(self) -> None:
        users = sorted({self.user(), self.user()})
        rows = tuple((user, self.random.choice(PROGRAMS) or "") for user in users)
        maximum = self.random.choice([None, None, 10, 50])
        options = maximum, self.chance(0.5), self.chance(0.25)
        self.steps.append(Import(self.name(), rows, self.problem(), self.scope(), self.time(), *options))

    def rejudge(self) -> None:
        self.steps.append(Rejudge(self.random.choice(self.targets()), is_canceled=self.chance(0.3)))

    def rejudge_batch(self) -> None:
        self.steps.append(RejudgeBatch(self.selection(), is_killed=self.chance(0.1)))

    def compare(self) -> None:
        name, selection = self.name(), self.selection()
        canceled = [step for step in self.steps if isinstance(step, Submit) and step.cancel != "no"]
        if canceled and self.chance(0.5):
            selection = Selection(targets=(Target(canceled[-1].name, canceled[-1].user),))
        self.steps.append(Compare(name, selection))
        in_between: list[Callable[[], None]] = [self.upload, self.submit, self.rejudge, self.exclude, self.disqualify]
        for _ in range(self.random.choice([0, 0, 1, 2])):
            self.random.choice(in_between)()
        if self.chance(0.1):
            self.steps.append(Discard(name))
        elif self.chance(0.9):
            self.steps.append(Apply(name, (self.user(),) if self.chance(0.4) else (), self.chance(0.1)))

    def correct(self) -> None:
        """Compares a submission with a new version, although its verdict may be kept or rejudged in the meantime."""
        name, target = self.name(), self.random.choice(self.targets())
        step = self.steps[target.name]
        assert isinstance(step, Submit | Import | Grade)
        self.upload(step.problem)
        self.steps.append(Compare(name, Selection(step.problem, self.random.choice([TENANT, step.scope]))))
        if self.chance(0.3):
            compared = self.versions(step.problem)[-1]
            self.upload(step.problem)
            self.steps += [Rejudge(target, is_canceled=self.chance(0.3)), compared]
        self.steps.append(Apply(name, (target.user,) if self.chance(0.5) else ()))
        if self.chance(0.3):
            self.look()

    def submit_subtasks(self) -> None:
        """One user earns different groups with two submissions."""
        user, problem, scope = self.user(), self.problem(), self.scope()
        for program in self.random.sample(["0", "12"], 2):
            self.steps.append(Submit(self.name(), user, problem, scope, program))
        last = self.versions(problem)[-1]
        if last.points is not None and self.chance(0.4):
            cases = "01" if len(last.cases) == 3 else "012"
            self.steps.append(replace(last, cases=cases, points=self.points(cases), mode="max_subtask"))
        elif self.chance(0.5):
            self.upload(problem)

    def exclude(self) -> None:
        excluded = [step.target for step in self.steps if isinstance(step, Exclude)]
        if excluded and self.chance(0.5):
            self.steps.append(Include(self.random.choice(excluded)))
        else:
            self.steps.append(Exclude(self.random.choice(self.targets())))

    def disqualify(self) -> None:
        earlier = [step for step in self.steps if isinstance(step, ChangeUser) and step.action != "erase"]
        if earlier and earlier[-1].action == "disqualify" and self.chance(0.7):
            self.steps.append(replace(earlier[-1], action="reinstate", is_killed=self.chance(0.25)))
            return
        self.steps.append(ChangeUser("disqualify", self.user(), self.scope(3), self.chance(0.25)))
        if self.chance(0.2):
            self.disqualify()

    def erase(self) -> None:
        if self.chance(0.3):
            self.expire()
        scope = TENANT if self.chance(0.5) else self.scope(2)
        self.steps.append(ChangeUser("erase", self.user(), scope, self.chance(0.3)))

    def gradings(self) -> list[Grade]:
        return [step for step in self.steps if isinstance(step, Grade)]

    def download(self, is_wrong_week: bool = False) -> tuple[Files, ...]:
        if is_wrong_week:
            return tuple(Files(user, self.random.choice(["", None])) for user in USERS)
        programs = ("", "", "2", None) if self.chance(0.15) else PROGRAMS
        drafts = 0.05 if self.is_about_grading else 0.15
        return tuple(
            Files(user, self.random.choice(programs), self.random.choice(["012", "0"]) if self.chance(drafts) else None)
            for user in USERS
            if user == USERS[0] or self.chance(0.6)
        )

    def worksheet(self) -> Worksheet:
        """Once a worksheet has been sent, the question about scaling usually goes unanswered."""
        is_first = not any(isinstance(step, Grade | FillGradebook) and step.worksheet for step in self.steps)
        answers = self.chance(0.2) or (is_first and self.maximum is not None)
        keeps, is_imported = self.chance(0.93), self.chance(0.85)
        return Worksheet(self.maximum, self.scales if answers else None, keep_grades=keeps, is_imported=is_imported)

    def grade(self) -> None:
        if self.gradings() and self.chance(0.4):
            step = self.random.choice(self.gradings())
        else:
            step = Grade(0, self.problem(), self.scope(2), self.download())
        step = replace(step, name=self.name(), rejudges=self.chance(0.4), confirms=False, killed_after=None)
        if self.chance(0.15):
            step = replace(step, worksheet=None, killed_after=self.random.randint(1, len(step.download) + 1))
        else:
            worksheet = self.worksheet() if self.chance(0.9 if self.is_about_grading else 0.3) else None
            step = replace(step, worksheet=worksheet, confirms=self.chance(0.2))
        self.steps.append(step)

    def use_grading(self) -> None:
        if self.gradings():
            grading = self.random.choice(self.gradings())
            where = grading.problem, grading.scope
            choices: list[Step] = [Confirm(*where), FillGradebook(*where, self.worksheet()), RejudgeGrading(*where)]
            self.steps += self.random.choices(choices, [2, 2, 1])

    def expire(self) -> None:
        names = sorted({target.name for target in self.targets()})
        self.steps.append(Expire(tuple(self.random.sample(names, self.random.randint(1, min(3, len(names)))))))

    def look(self) -> None:
        self.steps.append(Look())

    # What a teacher does with the assignment that was graded last

    def assignment(self) -> tuple[str, Scope]:
        return self.gradings()[-1].problem, self.gradings()[-1].scope

    def student(self) -> str:
        return self.random.choice(self.gradings()[-1].download).user

    def grading(self, download: tuple[Files, ...]) -> Grade:
        worksheet = self.worksheet() if self.chance(0.7) else None
        return Grade(0, *self.assignment(), download, rejudges=self.chance(0.5), worksheet=worksheet)

    def filling(self, worksheet: Worksheet) -> Grade | FillGradebook:
        """Fills the worksheet from the stored grading, or by grading the last download again."""
        if self.chance(0.6):
            return FillGradebook(*self.assignment(), worksheet)
        return replace(self.grading(self.gradings()[-1].download), worksheet=worksheet)

    def send(self, step: Grade | FillGradebook) -> None:
        self.steps.append(replace(step, name=self.name()) if isinstance(step, Grade) else step)

    def answer(self, unanswered: Grade | FillGradebook, answered: Grade | FillGradebook) -> None:
        """The third request shows whether the answer is remembered."""
        for step, probability in [(unanswered, 0.7), (answered, 0.8), (unanswered, 0.5)]:
            if self.chance(probability):
                self.send(step)

    def change_grades(self) -> None:
        """Afterward, a cell holds the earlier grade, because the new one wasn't imported or the teacher undid it."""
        worksheet = replace(self.worksheet(), is_imported=self.chance(0.5))
        if self.chance(0.5):
            last = self.versions(self.assignment()[0])[-1]
            cases = self.random.choice([cases for cases in CASES if cases != last.cases])
            keeps_points = not isinstance(last.points, tuple) or len(cases) == len(last.cases)
            self.steps.append(replace(last, cases=cases, points=last.points if keeps_points else self.points(cases)))
            self.steps.append(RejudgeGrading(*self.assignment()))
            step = self.filling(worksheet := replace(worksheet, scale=None if self.scales else False))
        else:
            step = replace(self.grading(self.download()), worksheet=worksheet)
        self.send(step)
        if worksheet.is_imported:
            self.steps.append(EditWorksheet(*self.assignment(), self.student(), "restore the earlier grade"))
        elif self.chance(0.4):
            self.send(step)
        step = self.filling(worksheet := self.worksheet())
        self.answer(step, replace(step, worksheet=replace(worksheet, update_grades=self.chance(0.5))))

    def enter_grade(self) -> None:
        user = self.student()
        self.steps.append(EditWorksheet(*self.assignment(), user, self.random.choice(HAND_GRADES)))
        self.send(self.filling(self.worksheet()))
        if self.chance(0.2):
            self.steps.append(EditWorksheet(*self.assignment(), user, "clear the grade"))
            self.send(self.filling(self.worksheet()))
        elif self.chance(0.3):
            self.send(replace(self.grading(self.download()), worksheet=None))

    def resubmit(self) -> None:
        self.steps.append(EditWorksheet(*self.assignment(), self.student(), "resubmit"))
        step = self.filling(worksheet := self.worksheet())
        self.answer(step, replace(step, worksheet=replace(worksheet, ignore_times=True)))

    def change_maximum(self) -> None:
        """Changes the assignment's maximum or the problem's."""
        last = self.versions(self.assignment()[0])[-1]
        if last.points is not None and self.maximum and self.chance(0.5):
            self.steps += [replace(last, points=self.points(last.cases)), RejudgeGrading(*self.assignment())]
        else:
            self.maximum = self.random.choice([one for one in MAXIMUMS if one != self.maximum])
        self.scales = self.chance(0.5)
        step = self.filling(Worksheet(self.maximum))
        self.answer(step, replace(step, worksheet=Worksheet(self.maximum, self.scales)))

    def return_to_download(self) -> None:
        downloads = [self.gradings()[-1].download]
        for _ in range(self.random.choice([1, 1, 2])):
            downloads.append(self.download(is_wrong_week=self.chance(0.4)))
            self.send(self.grading(downloads[-1]))
        step = self.grading(self.random.choice(downloads[:-1]))
        self.answer(step, replace(step, replace_hand_ins=self.chance(0.5)))

    def change_number(self) -> None:
        """It's a namesake, a resit, or another assignment's download, where the numbers differ too."""
        original = self.grading(self.gradings()[-1].download)
        first, *others = self.random.choice([self.download(), original.download, self.download(is_wrong_week=True)])
        step = self.grading((replace(first, has_other_number=not original.download[0].has_other_number), *others))
        self.answer(step, replace(step, same_students=self.chance(0.5)))
        if self.chance(0.3):
            self.send(original)

    def delete_grading(self) -> None:
        user = self.student() if self.chance(0.6) else None
        self.steps.append(DeleteGrading(*self.assignment(), user, confirms=self.chance(0.75)))
        if self.chance(0.6 if user else 0.9):
            self.send(self.grading(self.gradings()[-1].download))
