"""Part of the driver: applies the steps that make or use a grading."""

import json
from collections import defaultdict
from dataclasses import dataclass, field
from datetime import datetime
from decimal import Decimal
from typing import assert_never

import tables
from comparisons import Comparer, source_of
from installation import Json, ServiceError, Tenant, checked, scope_flags, scope_ids, zipped
from memory import Content, Inputs, Participant, Question, Scaling, Student, choose_scaling
from model import Model, Submission
from moodle import Assignment, participant_of
from steps import (
    TENANT,
    Confirm,
    DeleteGrading,
    EditWorksheet,
    Files,
    FillGradebook,
    Grade,
    RejudgeGrading,
    Scope,
    Target,
    Worksheet,
)


@dataclass
class Expected:
    """What a report has to say, by user."""

    rows: dict[str, Json] = field(default_factory=dict)
    questions: dict[str, Question] = field(default_factory=dict)


def answers(step: Grade | FillGradebook) -> dict[str, bool]:
    given: dict[str, bool | None] = {}
    if isinstance(step, Grade):
        given |= {"rejudge": step.rejudges or None, "write_zeros": step.confirms or None}
        given |= {"replace_hand_ins": step.replace_hand_ins, "same_students": step.same_students}
    if options := step.worksheet:
        given |= {"scale": options.scale, "update_grades": options.update_grades}
        given |= {"ignore_times": options.ignore_times or None, "keep_grades": options.keep_grades}
    return {name: value for name, value in given.items() if value is not None}


class Teacher:
    def __init__(self, tenant: Tenant, model: Model, comparer: Comparer) -> None:
        self.tenant = tenant
        self.model = model
        self.comparer = comparer
        self.assignments: defaultdict[tuple[Scope, str], Assignment] = defaultdict(Assignment)

    def grade(self, step: Grade, began_at: datetime) -> None:
        model, where = self.model, (step.scope, step.problem)
        # A grading moves the course to the problem's current points, unless it's rejected.
        maximum, scaling = self.scaling(step, model.points(TENANT, step.problem))
        is_rejected = step.worksheet is not None and scaling is None
        if not is_rejected:
            model.begin_grading(*where, step.rejudges)
        files = {model.user_of(step, participant_of(one)): one for one in step.download}
        students = {user: Student(participant_of(one), self.content(step, user, one)) for user, one in files.items()}
        contents = {one.participant: one.content for one in students.values()}
        download = zipped(self.assignments[where].download(contents))
        worksheet = self.assignments[where].worksheet(contents, maximum)
        if step.killed_after is None:
            report = self.report_of(self.send_grading(step, download, worksheet), is_rejected)
            is_stored = report is not None
        else:
            report, is_stored = None, self.kill_grading(step, step.killed_after, download, began_at)
        self.tenant.settle()

        expected, admitted = Expected(), {}
        for user, student in students.items() if not is_rejected else []:
            match model.admit(step, user, student):
                case "admitted":
                    expected.rows[user], admitted[user] = {}, student
                case "declined":
                    expected.rows[user] = {"grade": None, "needs_teacher": False}
                case question:
                    expected.rows[user], expected.questions[user] = {"grade": None}, question
        held = {user for user, question in expected.questions.items() if question == "same_students"}
        # A replaced hand-in with a new draft is only recognized after the draft has been judged.
        with_drafts = {user for user in expected.rows if len(students[user].content) > 1}
        judged = {user: one for user, one in files.items() if user in admitted or user in with_drafts - held}
        mains, drafts = self.record_submissions(step, began_at, judged)
        mains = [one for one in mains if one.user in admitted]
        if is_stored:
            if missing := admitted.keys() - {one.user for one in mains}:
                raise ServiceError("a grading didn't submit a hand-in", *missing)
            model.store_grading({one: admitted[one.user] for one in mains}, drafts, self.tenant.now(), len(held))
            if step.confirms:
                model.confirm(*where, list(admitted))
        model.settle()
        if report and scaling:
            self.fill(step, scaling, (download, worksheet), list(admitted), list(contents), report, expected)
        if report:
            self.comparer.compare_report(report, expected.rows, expected.questions)

    def content(self, step: Grade, user: str, files: Files) -> Content:
        main = "main.c", source_of(files.main)
        earlier = self.model.handed_in(step.scope, step.problem, user, files.main)
        # A draft is only compared with a current verdict. The comment makes it a new submission each time.
        if files.draft is None or (earlier and self.model.is_outdated(earlier)):
            return (main,)
        return main, ("old.c", source_of(files.draft) + f"// {step.name}\n")

    def send_grading(self, step: Grade, download: bytes, worksheet: str) -> Json:
        """Returns the last event."""
        form = {"hand_ins": ("class.zip", download)}
        if step.worksheet:
            form["gradebook"] = "worksheet.csv", worksheet.encode()
        path, options = f"/v1/admin/problems/{step.problem}/gradings", scope_ids(step.scope) | answers(step)
        with self.tenant.installation.gradings:
            lines = checked(self.tenant.http.post(path, params=options, files=form)).text.splitlines()
        events: list[Json] = [json.loads(line.removeprefix("data:")) for line in lines if line.startswith("data:")]
        return events[-1]

    def kill_grading(self, step: Grade, count: int, download: bytes, began_at: datetime) -> bool:
        """Returns whether the grading got as far as storing its hand-ins."""
        (file := self.tenant.folder / "class.zip").write_bytes(download)
        flags = ["--problem", step.problem, "--platform", "moodle", *scope_flags(step.scope)]
        flags += [f"--{name.replace('_', '-')}{'' if value else '=false'}" for name, value in answers(step).items()]
        enough = self.tenant.submission_count() + count
        self.tenant.command(
            "submissions", "submit", file, *flags, kill_when=lambda: self.tenant.submission_count() >= enough
        )
        self.tenant.await_disconnection()
        gradings = self.tenant.get("/v1/admin/gradings").json()["items"]
        return any(datetime.fromisoformat(one["graded_at"]) > began_at for one in gradings)

    def record_submissions(
        self, step: Grade, began_at: datetime, files: dict[str, Files]
    ) -> tuple[list[Submission], list[Submission]]:
        """Tells the model what the grading has submitted of these files. Returns the main files and the drafts."""
        model, where, drafts = self.model, (step.scope, step.problem), []
        for submission in self.comparer.new_submissions():
            if not (one := files.get(user := submission["user_id"])):
                raise ServiceError("a grading submitted a hand-in that it should have left alone", user)
            is_main = model.handed_in(*where, user, one.main) is None
            new = self.comparer.arrived(submission, step, one.main if is_main else one.draft, began_at)
            new.is_handed_in, new.is_excluded = is_main, not is_main
            model.add(new, None)
            model.judge(new)
            if not is_main:
                drafts.append(new)
        mains = [main for user, one in files.items() if (main := model.handed_in(*where, user, one.main))]
        model.targets |= {Target(step.name, main.user): main for main in mains}
        return mains, drafts

    # Worksheets

    def scaling(self, step: Grade | FillGradebook, points: int | None) -> tuple[int, Scaling | None]:
        """The worksheet's maximum, and the scaling unless there's no worksheet or it takes an answer."""
        if not step.worksheet:
            return 0, None
        maximum = step.worksheet.maximum or points or 100
        earlier = self.model.scalings.get((step.scope, step.problem))
        return maximum, choose_scaling(earlier, points, maximum, step.worksheet.scale)

    def report_of(self, response: Json, is_rejected: bool) -> Json | None:
        """The response holds either a report or an error."""
        paths = [one["path"] for one in response.get("error", {}).get("problems", [])]
        if is_rejected and paths != ["query scale"]:
            raise ServiceError("the question about scaling wasn't asked", str(response.get("error")))
        if not is_rejected and "report" not in response:
            raise ServiceError("a grading or filling failed", str(response))
        return response.get("report")

    def fill_gradebook(self, step: FillGradebook) -> None:
        where = step.scope, step.problem
        hand_ins = self.model.hand_ins(*where)
        participants = [one.student.participant for one in hand_ins.values()]
        maximum, scaling = self.scaling(step, self.model.points(*where))
        worksheet = self.assignments[where].worksheet(participants, maximum)
        path, options = f"/v1/admin/problems/{step.problem}/gradings/gradebook", scope_ids(step.scope) | answers(step)
        with self.tenant.installation.gradings:
            response = self.tenant.http.post(path, params=options, content=worksheet)
        report = self.report_of({"error" if response.is_error else "report": response.json()}, scaling is None)
        if report and scaling:
            expected = Expected()
            self.fill(step, scaling, (None, worksheet), list(hand_ins), participants, report, expected)
            self.comparer.compare_report(report, expected.rows, expected.questions)

    def fill(
        self,
        step: Grade | FillGradebook,
        scaling: Scaling,
        inputs: Inputs,
        users: list[str],
        listed: list[Participant],
        report: Json,
        expected: Expected,
    ) -> None:
        """Fills in these users' cells in the model, and compares the cells of all who are listed."""
        where, options = (step.scope, step.problem), step.worksheet or Worksheet()
        assignment = self.assignments[where]
        self.model.scalings[where] = scaling
        cells = {one: assignment.grade(one) for one in listed}
        for user in users:
            hand_in = self.model.gradings[where][user]
            participant, cell = hand_in.student.participant, hand_in.student.cell
            grade = tables.gradebook_grade(self.model, hand_in)
            time = assignment.submission_time(participant)
            outcome = cell.fill(cells[participant], time, grade, scaling.maximum, options, inputs)
            if isinstance(outcome, Decimal):
                cells[participant] = outcome
            if isinstance(outcome, str):
                expected.rows[user], expected.questions[user] = {"grade": None}, outcome
            elif cell.teacher_grade is not None:
                expected.rows[user] = {"kept": True, "grade": cell.teacher_grade}
            else:
                expected.rows[user] = {"kept": False}
        self.comparer.compare_worksheet(report, cells)
        self.comparer.compare_grading(*where)
        if options.is_imported:
            for participant, grade in cells.items():
                assignment.grades[participant].append(grade)

    # Stored gradings

    def use_grading(self, step: Confirm | FillGradebook | EditWorksheet | RejudgeGrading | DeleteGrading) -> None:
        where = step.scope, step.problem
        hand_ins = self.model.hand_ins(*where)
        if not hand_ins or (isinstance(step, EditWorksheet | DeleteGrading) and step.user not in (None, *hand_ins)):
            return
        match step:
            case Confirm():
                self.post(step, "confirmation")
                self.model.confirm(*where)
            case FillGradebook():
                self.fill_gradebook(step)
            case EditWorksheet():
                self.assignments[where].edit(hand_ins[step.user].student.participant, step.change)
            case RejudgeGrading():
                self.post(step, "rejudge")
                self.model.begin_grading(*where, rejudges=True)
            case DeleteGrading():
                self.delete(step)
            case _:
                assert_never(step)

    def post(self, step: Confirm | RejudgeGrading, action: str) -> None:
        with self.tenant.installation.gradings:
            self.tenant.post(f"/v1/admin/problems/{step.problem}/gradings/{action}", params=scope_ids(step.scope))

    def delete(self, step: DeleteGrading) -> None:
        flags = scope_flags(step.scope) + [f"--user={step.user}"] * bool(step.user) + ["--confirm"] * step.confirms
        code, output = self.tenant.command("gradings", "delete", step.problem, *flags)
        if code != (0 if step.confirms else 1):
            raise ServiceError("deleting a grading failed", output)
        if step.confirms and step.user:
            self.model.remove_student(step.scope, step.problem, step.user)
        elif step.confirms:
            self.model.delete_grading(step.scope, step.problem)
        # The removed student may have been the problem's only proof.
        self.tenant.settle()
        self.model.settle()
        self.comparer.compare_grading(step.scope, step.problem)
