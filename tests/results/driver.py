"""Applies each step to both the service and the model."""

import json
from contextlib import AbstractContextManager, nullcontext
from dataclasses import replace
from datetime import datetime, timedelta
from typing import assert_never

from comparisons import Comparer, Mismatch, source_of
from installation import PAUSED_LANE, Json, ServiceError, Tenant, scope_flags, scope_ids, until
from model import Model, Submission
from scoring import Points, Score, goes_live, judge, rounded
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
    FillGradebook,
    Grade,
    Import,
    Include,
    Look,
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
)
from teacher import Teacher
from uploads import Uploader

BATCHES = "/v1/admin/rejudge-batches"


class Driver:
    def __init__(self, tenant: Tenant) -> None:
        self.tenant = tenant
        self.model = Model()
        self.comparer = Comparer(tenant, self.model)
        self.began_at = tenant.now().replace(microsecond=0)
        # When each named step began.
        self.times: dict[int, datetime] = {}
        self.batch_ids: dict[int, str] = {}
        self.teacher = Teacher(tenant, self.model, self.comparer)

    def run(self, history: list[Step]) -> list[Mismatch]:
        try:
            for step in history:
                self.take(step)
            self.take(Look())
            for scope, problem in self.model.gradings:
                self.take(FillGradebook(problem, scope))
        except ServiceError as error:
            self.comparer.mismatches.append(Mismatch(error.args[0], " ".join(error.args[1:])))
        return self.comparer.mismatches

    def take(self, step: Step) -> None:
        if isinstance(step, Submit | Import | Grade):
            self.times[step.name] = self.tenant.now()
            if step.problem not in self.model.versions:
                return
        match step:
            case Upload():
                Uploader(self.tenant, Push(step)).send(should_pass=True)
                self.model.upload(step)
            case Push():
                self.push(step)
            case Submit():
                self.submit(step)
            case Import():
                self.import_rows(step)
            case Rejudge():
                self.rejudge(step)
            case RejudgeBatch():
                self.rejudge_batch(step)
            case Compare():
                if self.can_select(step.selection):
                    self.batch_ids[step.name] = self.create_batch(step.selection, is_comparison=True)
                    self.model.compare(step.name, step.selection)
            case Apply():
                self.apply(step)
            case Discard():
                if self.model.comparisons.pop(step.comparison, None):
                    self.tenant.post(f"{BATCHES}/{self.batch_ids[step.comparison]}:cancel")
            case Exclude() | Include():
                self.exclude(step.target, isinstance(step, Exclude))
            case ChangeUser(action="erase"):
                self.erase(step)
            case ChangeUser():
                self.disqualify(step)
            case Grade():
                self.teacher.grade(step, self.times[step.name])
            case Confirm() | FillGradebook() | EditWorksheet() | RejudgeGrading() | DeleteGrading():
                self.teacher.use_grading(step)
            case Expire():
                self.expire(step)
            case Look():
                self.comparer.compare_everything()
            case _:
                assert_never(step)
        self.tenant.settle()
        self.model.settle()

    def time(self, time: Time) -> datetime:
        if time == "future":
            return self.began_at + timedelta(hours=1)
        if isinstance(time, int) and time in self.times:
            return self.times[time].replace(microsecond=self.times[time].microsecond // 1000 * 1000)
        return self.began_at - timedelta(hours=1)

    def push(self, step: Push) -> None:
        if step.version.problem not in self.model.versions:
            # A first upload doesn't have to wait for the end of its trial.
            return
        uploader = Uploader(self.tenant, step)
        has_gone_live = step.kill != "no" and uploader.kill(may_pass=goes_live(step))
        if step.kill != "yes":
            uploader.send(should_pass=goes_live(step))
            has_gone_live = goes_live(step)
        if has_gone_live:
            self.model.upload(step.version)

    def submit(self, step: Submit) -> None:
        body: Json = {"user_id": step.user, "problem_id": step.problem, "scope": step.scope.named()}
        body |= {"language": "c", "source": source_of(step.program)}
        submitted_at = None if step.submitted_at is None else self.time(step.submitted_at)
        if submitted_at:
            body["submitted_at"] = submitted_at.isoformat()
        if step.cancel != "no":
            body["lane"] = PAUSED_LANE
        self.tenant.post("/v1/submissions", json=body, headers={"Idempotency-Key": f"step-{step.name}"})
        one = self.comparer.arrived(self.comparer.new_submissions()[-1], step, step.program, self.times[step.name])
        one.submitted_at = submitted_at
        self.model.add(one, Target(step.name, step.user))
        if step.cancel == "no":
            self.model.judge(one)
            return
        if step.cancel == "look":
            self.take(Look())
        self.cancel(one)

    def cancel(self, one: Submission) -> None:
        self.tenant.post(f"/v1/admin/submissions/{one.id}:cancel")
        self.model.cancel(one)

    def import_rows(self, step: Import) -> None:
        time, rows, planned = self.time(step.submitted_at), [], {}
        for user, program in step.rows:
            verdict = judge(program, self.model.versions[step.problem])
            row: Json = {"external_id": f"{step.name}-{user}", "user_id": user, "problem_id": step.problem}
            row |= {"verdict": verdict.name, "submitted_at": time.isoformat()} | scope_ids(step.scope)
            if verdict.score:
                maximum = step.max_score or verdict.score.out_of.total
                score = Score(rounded(verdict.merit * maximum, 2), Points(maximum))
                verdict = replace(verdict, score=score)
                row |= {"score": float(score.total), "max_score": step.max_score}
            if step.has_sources:
                row |= {"language": "c", "source": source_of(program)}
            else:
                verdict = replace(verdict, fingerprint=None)
            rows.append(row)
            planned[user] = Submission("", user, step.problem, step.scope, program, time, verdict=verdict)
        (file := self.tenant.folder / "rows.jsonl").write_text("".join(json.dumps(row) + "\n" for row in rows))

        before = self.tenant.submission_count()
        kill_when = (lambda: self.tenant.submission_count() > before) if step.is_killed else None
        code, output = self.tenant.command("submissions", "import", file, "--never-live", kill_when=kill_when)
        if code > 0:
            raise ServiceError("an import failed", output)
        self.tenant.await_disconnection()
        imported = self.comparer.new_submissions()
        if code == 0:
            self.comparer.expect("import: rows", len(imported), len(rows))
        for stored in imported:
            one = replace(planned[stored["user_id"]], id=stored["id"], is_imported=True, has_source=step.has_sources)
            self.model.add(one, Target(step.name, one.user))

    def rejudge(self, step: Rejudge) -> None:
        one = self.model.find(step.target)
        if not one or not one.has_source:
            return
        body = {"lane": PAUSED_LANE if step.is_canceled else "rejudge"}
        self.tenant.post(f"/v1/admin/submissions/{one.id}:rejudge", json=body)
        if step.is_canceled:
            self.cancel(one)
        else:
            self.model.judge(one)

    def can_select(self, selection: Selection) -> bool:
        return all(map(self.model.find, selection.targets)) and selection.problem in (None, *self.model.versions)

    def interrupting(self, is_killed: bool, reached: list[Submission]) -> AbstractContextManager[None]:
        return self.tenant.interrupting(reached[-1].id) if is_killed and reached else nullcontext()

    def rejudge_batch(self, step: RejudgeBatch) -> None:
        if self.can_select(step.selection):
            with self.interrupting(step.is_killed, self.model.select(step.selection)):
                self.create_batch(step.selection, is_comparison=False)
            self.model.rejudge_batch(step.selection)

    def create_batch(self, selection: Selection, is_comparison: bool) -> str:
        named = [self.model.find(target) for target in selection.targets]
        conditions = {
            "problem_id": selection.problem,
            "scope": selection.scope.named(),
            "user_id": selection.user,
            "outdated": selection.only_outdated,
            "ids": [one.id for one in named if one],
        }
        body = {"selection": {name: value for name, value in conditions.items() if value}, "shadow": is_comparison}
        return str(self.tenant.post(BATCHES, json=body)["id"])

    def apply(self, step: Apply) -> None:
        if not (comparison := self.model.comparisons.get(step.comparison)):
            return
        left_out = [one for one in comparison.verdicts if one.user in step.except_users]
        body = {"except": [one.id for one in left_out]} if left_out else {}
        can_apply = self.model.can_apply(step.comparison, left_out)
        applied = [one for one in comparison.verdicts if one not in left_out and not comparison.is_overtaken(one)]
        with self.interrupting(step.is_killed and can_apply, applied):
            response = self.tenant.http.post(f"{BATCHES}/{self.batch_ids[step.comparison]}:apply", json=body)
            if response.status_code != (200 if can_apply else 409):
                raise ServiceError(f"applying a comparison returned {response.status_code}", response.text)
        if can_apply:
            self.model.apply(step.comparison, left_out)

    def exclude(self, target: Target, excludes: bool) -> None:
        one = self.model.find(target)
        if not one or one.is_excluded == excludes or (self.model.is_disqualified(one) and not excludes):
            return
        self.tenant.post(f"/v1/admin/submissions/{one.id}:{'exclude' if excludes else 'include'}", json={})
        one.is_excluded = excludes

    def of_user(self, step: ChangeUser) -> list[Submission]:
        return [one for one in self.model.stored() if one.user == step.user and step.scope.covers(one.scope)]

    def disqualify(self, step: ChangeUser) -> None:
        entry, disqualifies = (step.user, step.scope), step.action == "disqualify"
        if (entry in self.model.disqualifications) == disqualifies:
            return
        afterward = replace(self.model, disqualifications=self.model.disqualifications ^ {entry})
        if any(len(scales) > 1 for scales in afterward.first_scales().values()):
            # Scores with different points would begin to count together, and any of them may be the first.
            return
        if step.is_killed and (affected := self.of_user(step)):
            with self.tenant.locked(affected[0].id) as is_waiting:
                self.tenant.command(step.action, "--user", step.user, *scope_flags(step.scope), kill_when=is_waiting)
            self.tenant.await_disconnection()
            self.tenant.settle()
            # It may not have begun, but everything has to agree with the list.
            listed = self.tenant.get("/v1/admin/disqualifications").json()["items"]
            entries = [(one["user_id"], Scope(one.get("contest_id"), one.get("course_id"))) for one in listed]
            if (entry in entries) != disqualifies:
                return
        else:
            self.tenant.post(f"/v1/admin/users:{step.action}", json={"user_id": step.user} | scope_ids(step.scope))
        self.model.disqualifications ^= {entry}

    def erase(self, step: ChangeUser) -> None:
        expired = [one for one in self.model.submissions if one.user == step.user and one.is_expired]
        if step.scope != TENANT and any(step.scope.covers(one.scope) for one in expired):
            # The manual leaves open what this does to the user's totals.
            return
        affected = self.of_user(step)
        ids = [one.id for one in affected]
        counted = {one.id for one in affected if one.verdict and not self.model.is_excluded(one)}
        if step.is_killed and counted:

            def has_begun() -> bool:
                return not counted <= {one["id"] for one in self.tenant.submissions() if not one["excluded_at"]}

            flags = ["--user", step.user, "--confirm", *scope_flags(step.scope)]
            self.tenant.command("erase", *flags, kill_when=has_begun)
            self.tenant.age_judging(ids)
            self.tenant.await_disconnection()
        else:
            self.tenant.age_judging(ids)
            body = {"user_id": step.user, "confirm": True} | scope_ids(step.scope)
            until("an erasure has finished", lambda: self.tenant.post("/v1/admin/users:erase", json=body)["finished"])
        self.model.erase(step.user, step.scope)
        self.tenant.settle()
        if remaining := {one["id"] for one in self.tenant.submissions()} & set(ids):
            raise ServiceError("an erasure left submissions behind", *remaining)

    def expire(self, step: Expire) -> None:
        named = {self.model.find(target) for target in self.model.targets if target.name in step.names}
        if expiring := [one for one in named if one and self.model.can_expire(one)]:
            # A real site has a year to follow the events.
            self.comparer.follow_events()
            self.tenant.expire([one.id for one in expiring])
            for one in expiring:
                self.model.expire(one)
