"""Reads everything that shows a user's results, and compares it with the model."""

import csv
import io
import random
import re
import zipfile
from collections import Counter
from collections.abc import Mapping
from dataclasses import dataclass
from datetime import datetime
from decimal import Decimal
from typing import Any

from judge_relay import RowUpdate

import tables
from installation import Json, Tenant, scope_ids
from memory import Participant, Question
from model import HandIn, Model, Submission
from scoring import rounded
from steps import TENANT, Grade, Program, Scope, Submit
from tables import Cell, Query

Rows = Mapping[Any, Mapping[str, object]]

STATED_GRADE = r"^(points: \S+ of [\d.]+(, entered by your teacher)?|solved: \w+)"


@dataclass(frozen=True)
class Mismatch:
    # It names no IDs or values, so the shrinker can tell whether another history fails in the same way.
    kind: str
    details: str


def source_of(program: Program) -> str:
    if program is None:
        return "int main(void) { return missing; }\n"
    # It compiles faster without headers.
    is_known = " || ".join(f"c == '{case}'" for case in program) or "0"
    body = f'int c = getchar(); puts({is_known} ? "right" : "wrong");'
    return f"int getchar(void);\nint puts(const char *);\nint main(void) {{ {body} }}\n"


def plain(value: object) -> object:
    """The same form for a value, whether it comes from the model, JSON or SQL."""
    match value:
        case None | bool():
            return value
        case int() | float() | Decimal():
            return f"{Decimal(str(value)).normalize():f}"
        case datetime():
            return value.isoformat()
        case str() if re.fullmatch(r"[\d-]{10}T[\d:.]+Z", value):
            return plain(datetime.fromisoformat(value))
        case Submission():
            return value.id
        case list():
            return [plain(one) for one in value]
    return str(value)


def in_csv(value: object) -> object:
    if isinstance(value, datetime):
        return value.strftime("%Y-%m-%d %H:%M:%S")
    return "" if value is None else value


def read_csv(text: str) -> list[dict[str, str]]:
    return list(csv.DictReader(io.StringIO(text.lstrip("\ufeff"))))


def parameters(query: Query) -> Json:
    found: Json = scope_ids(query.scope)
    if query.deadline:
        found["to"] = query.deadline.isoformat()
    return found if query.trusts else found | {"trust_submitted_at": False}


def view_scope(scope: Scope) -> tuple[str, str]:
    return next(iter(scope.named().items()), ("all", ""))


class Comparer:
    def __init__(self, tenant: Tenant, model: Model) -> None:
        self.tenant = tenant
        self.model = model
        self.mismatches: list[Mismatch] = []
        # A site's rows by submission ID, and its place in the feed.
        self.site_rows: dict[str, RowUpdate] = {}
        self.cursor: Json = {}

    def expect(self, kind: str, found: object, expected: object, where: object = "") -> None:
        if plain(found) != plain(expected):
            details = f"{where}: the service has {plain(found)}, the model has {plain(expected)}"
            for target, one in self.model.targets.items():
                details = details.replace(one.id, f"<step {target.name} of {target.user}>")
            self.mismatches.append(Mismatch(kind, details))

    def expect_rows(self, kind: str, found: Rows, expected: Rows, where: object = "") -> None:
        for key in sorted(found.keys() | expected.keys()):
            self.expect(f"{kind}: exists", key in found, key in expected, f"{where} {key}")
            if key in found and key in expected:
                for name, value in expected[key].items():
                    self.expect(f"{kind}: {name}", found[key].get(name), value, f"{where} {key}")

    def new_submissions(self) -> list[Json]:
        known = {one.id for one in self.model.submissions}
        return [one for one in self.tenant.submissions() if one["id"] not in known]

    def arrived(self, stored: Json, step: Submit | Grade, program: Program, began_at: datetime) -> Submission:
        arrival = datetime.fromisoformat(stored["created_at"])
        self.expect("arrival", began_at <= arrival <= self.tenant.now(), True)
        return Submission(stored["id"], stored["user_id"], step.problem, step.scope, program, arrival)

    def compare_everything(self) -> None:
        """The stored gradings come last, so the rest has to be right without anybody opening them."""
        scopes = [TENANT, *sorted({part for one in self.model.submissions for part in one.scope.parts()}, key=repr)]
        # The choice only depends on the history, and some deadlines fall exactly on a submission's time.
        choice = random.Random(len(self.model.submissions))
        times = [one.time(trusts) for one in self.model.submissions for trusts in (True, False)]
        for scope in scopes:
            deadline = choice.choice(times) if times else None
            queries = [Query(scope), Query(scope, deadline), Query(scope, choice.choice([None, deadline]), False)]
            for query in queries:
                self.compare_results(query)
            self.compare_csv(choice.choice(queries))
            self.compare_export(choice.choice(queries), choice)
        self.compare_rankings(scopes)
        self.compare_counters(scopes)
        self.compare_site()

        before = self.snapshot(scopes) if self.model.gradings else []
        for scope, problem in self.model.gradings:
            self.compare_grading(scope, problem)
        if before:
            self.tenant.settle()
            self.expect("reading changes nothing", self.snapshot(scopes) == before, True)

    def snapshot(self, scopes: list[Scope]) -> list[object]:
        results = [self.tenant.get("/v1/results", **parameters(Query(scope))).text for scope in scopes]
        views = [sorted(map(str, self.view(name))) for name in ["best_scores_now", "first_accepts_now"]]
        return [results, views]

    # The results, their CSV and the export

    def expected_rows(self, query: Query, cells: dict[tuple[str, str], Cell]) -> dict[str, Json]:
        expired = tables.verdict_counts(self.model, query.scope, only_expired=True)
        rows = {}
        for user in {user for user, _ in cells} | set(expired):
            own = [cell for (owner, _), cell in cells.items() if owner == user]
            scores = [cell.score for cell in own if cell.score is not None]
            rows[user] = {
                "solved": sum(bool(cell.accepts) for cell in own),
                "score": sum(scores) if scores else None,
                "expired_submissions": expired[user],
            }
        return rows

    def expected_cell(self, query: Query, cell: Cell, has_expired: bool) -> Json:
        return {
            "score": cell.score,
            "max_score": cell.max_score,
            "solved": bool(cell.accepts),
            "solved_at": cell.accepts[0].time(query.trusts) if cell.accepts else None,
            "submission_id": cell.earner,
            "submitted_at": cell.earner and cell.earner.time(query.trusts),
            "combined": len(cell.earners) > 1,
            "expired": bool(cell.earner and cell.earner.is_expired),
            "attempts": None if has_expired else cell.attempts,
            "withheld": cell.is_withheld,
            "teacher_grade": cell.teacher_grade,
            "unjudged": any(one.verdict is None for one in cell.entries),
            "outdated": any(self.model.is_outdated(one) for one in cell.entries),
            "last_submission_id": None if cell.entries[-1].is_expired else cell.entries[-1],
        }

    def compare_results(self, query: Query) -> None:
        table = self.tenant.get("/v1/results", **parameters(query)).json()
        cells = tables.cells(self.model, query)
        rows = self.expected_rows(query, cells)
        self.expect_rows("results row", {row["user_id"]: row for row in table["items"]}, rows, query)
        found = {(row["user_id"], problem): cell for row in table["items"] for problem, cell in row["cells"].items()}
        expected = {
            key: self.expected_cell(query, cell, rows[key[0]]["expired_submissions"]) for key, cell in cells.items()
        }
        self.expect_rows("results", found, expected, query)
        self.expect("results: late", table["late_submissions"], tables.late_submissions(self.model, query), query)

    def compare_csv(self, query: Query) -> None:
        cells = tables.cells(self.model, query)
        rows = self.expected_rows(query, cells)
        for user, row in rows.items():
            marked: dict[str, list[str]] = {"outdated": [], "unjudged": []}
            for problem in sorted({problem for _, problem in cells}):
                row |= {problem: None, f"{problem} attempts": None, f"{problem} submitted_at": None}
                if not (cell := cells.get((user, problem))):
                    continue
                shown = self.expected_cell(query, cell, row["expired_submissions"])
                without_score = (
                    "withheld" if cell.is_withheld else 1 if cell.accepts else "" if shown["unjudged"] else 0
                )
                row[problem] = without_score if cell.score is None else cell.score
                row[f"{problem} attempts"] = "unknown" if shown["attempts"] is None else shown["attempts"]
                row[f"{problem} submitted_at"] = shown["submitted_at"]
                for mark, problems in marked.items():
                    problems += [problem] * shown[mark]
            row |= {mark: ", ".join(problems) for mark, problems in marked.items()}
        lines = read_csv(self.tenant.get("/v1/results.csv", **parameters(query)).text)
        # A heading ends with the problem's title or the time zone in parentheses.
        found = {line["user_id"]: {name.split(" (")[0]: value for name, value in line.items()} for line in lines}
        expected = {user: {name: in_csv(value) for name, value in row.items()} for user, row in rows.items()}
        self.expect_rows("csv", found, expected, query)

    def compare_export(self, query: Query, choice: random.Random) -> None:
        if not self.model.versions:
            return
        # The whole tenant can only be exported one problem at a time.
        only = {"problem_id": choice.choice(sorted(self.model.versions))} if query.scope == TENANT else {}
        with self.tenant.installation.transfers:
            content = self.tenant.get("/v1/admin/sources.zip", **parameters(query), **only).content
        archive = zipfile.ZipFile(io.BytesIO(content))
        found = {}
        for line in read_csv(archive.read("submissions.csv").decode()):
            program = archive.read(f"{line['folder']}/main.c").decode() if line["folder"] else None
            found[line["submission_id"]] = line | {"time": line["submitted_at (UTC)"], "program": program}
        expected = {}
        for (user, problem), cell in tables.cells(self.model, query).items():
            for one in cell.exported if only.get("problem_id") in (None, problem) else []:
                source = "expired" if one.is_expired else "included" if one.has_source else "not imported"
                hand_in = self.model.hand_in(one.scope, problem, user)
                score: object = one.verdict.score.total if one.verdict and one.verdict.score else ""
                if hand_in and hand_in.submission is one and hand_in.is_withheld:
                    score = "" if one.is_expired else "withheld"
                expected[one.id] = {
                    "user_id": user,
                    "problem_id": problem,
                    "time": in_csv(one.time(query.trusts)),
                    "score": score,
                    "source": source,
                    "program": source_of(one.program) if source == "included" else None,
                }
        self.expect_rows("export", found, expected, query)

    # The public SQL views

    def view(self, name: str) -> list[Json]:
        return self.tenant.sql(f"select * from {name} where tenant = %(tenant)s")

    def compare_view(self, name: str, key: str, expected: Rows, unless_zero: str | None = None) -> None:
        """A view may keep a row whose count has returned to 0."""
        rows = [row for row in self.view(name) if unless_zero is None or row[unless_zero]]
        found = {tuple(row[column] for column in key.split()): row for row in rows}
        self.expect(f"{name}: repeated rows", len(rows) - len(found), 0)
        self.expect_rows(name, found, expected)

    def compare_rankings(self, scopes: list[Scope]) -> None:
        best_scores, first_accepts, first_solves = {}, {}, {}
        for scope in scopes:
            cells = tables.cells(self.model, Query(scope))
            waiting = [one for one in tables.candidates(self.model, scope) if one.verdict is None]
            for (user, problem), cell in cells.items():
                if cell.earner and cell.score is not None:
                    best_scores[*view_scope(scope), problem, user] = {
                        "score": cell.score,
                        "max_score": cell.max_score,
                        "submission_id": cell.earner,
                        "submitted_at": cell.earner.time(),
                        "arrived_at": cell.earner.arrival,
                    }
                if cell.accepts:
                    first_accepts[*view_scope(scope), problem, user] = {
                        "accepted_count": len(cell.accepts),
                        "submission_id": cell.accepts[0],
                        "first_accepted_at": cell.accepts[0].time(),
                        "arrived_at": min(one.arrival for one in cell.accepts),
                    }
            accepts = [one for cell in cells.values() for one in cell.accepts]
            for one in sorted(accepts, key=lambda one: (one.time(), one.id), reverse=True):
                first_solves[*view_scope(scope), one.problem] = {
                    "user_id": one.user,
                    "submission_id": one,
                    "submitted_at": one.time(),
                    "arrived_at": one.arrival,
                    "earlier_unjudged": any(
                        other.problem == one.problem and other.time() < one.time() for other in waiting
                    ),
                }
        self.compare_view("best_scores_now", "scope_kind scope_id problem_id user_id", best_scores)
        self.compare_view(
            "first_accepts_now", "scope_kind scope_id problem_id user_id", first_accepts, "accepted_count"
        )
        self.compare_view("first_solves_now", "scope_kind scope_id problem_id", first_solves)

    def compare_counters(self, scopes: list[Scope]) -> None:
        model = self.model
        of_users: dict[tuple[str, ...], Json] = {}
        for scope in scopes:
            solved = Counter(user for user, _ in tables.solved(model, scope))
            for user, count in tables.verdict_counts(model, scope).items():
                of_users[*view_scope(scope), user] = {"submits": count, "accepts": solved[user]}
        in_tenant = {key[2:]: row for key, row in of_users.items() if key[0] == "all"}
        in_scopes = {key: row for key, row in of_users.items() if key[0] != "all"}
        self.compare_view("user_stats_now", "user_id", in_tenant, "submits")
        self.compare_view("scope_user_stats_now", "scope_kind scope_id user_id", in_scopes, "submits")

        totals = {row["problem_id"]: [row["submits"], row["accepts"]] for row in self.view("problem_stats_now")}
        for problem in model.versions.keys() - model.open_totals:
            accepted = [verdict.is_accepted for one, verdict in model.counted() if one.problem == problem]
            self.expect("problem_stats_now", totals.get(problem, [0, 0]), [len(accepted), sum(accepted)], problem)

        rows = [
            row for row in self.view("balloons_now") if (row["user_id"], row["problem_id"]) not in model.open_balloons
        ]
        found = {(row["scope_kind"], row["scope_id"], row["user_id"], row["problem_id"]): row for row in rows}
        expected = {
            (*view_scope(scope), user, problem): {"is_solved": (user, problem) in tables.solved(model, scope)}
            for scope, user, problem in model.balloons
            if (user, problem) not in model.open_balloons
        }
        self.expect_rows("balloons_now", found, expected)

    # Stored gradings

    def compare_grading(self, scope: Scope, problem: str) -> None:
        hand_ins, where = self.model.hand_ins(scope, problem), (scope, problem)
        with self.tenant.installation.gradings:
            path = f"/v1/admin/problems/{problem}/gradings/report"
            response = self.tenant.http.get(path, params=parameters(Query(scope)))
        self.expect("grading: status", response.status_code, 200 if hand_ins else 404, where)
        if response.is_error:
            return
        report = response.json()
        found = {}
        for row in report["hand_ins"]:
            stated = re.search(STATED_GRADE, report["feedback"].get(row["user_id"], ""), re.MULTILINE)
            found[row["stored_user_id"]] = row | {"feedback": stated and stated[0]}
        expected = {user: self.expected_hand_in(hand_in) for user, hand_in in hand_ins.items()}
        self.expect("grading: pending", report["pending"], 0, where)
        self.expect_rows("grading", found, expected, where)
        counted = [one.submission for one in hand_ins.values() if not self.model.is_excluded(one.submission)]
        self.expect("grading: outdated", report["outdated"], any(map(self.model.is_outdated, counted)), where)

    def expected_hand_in(self, hand_in: HandIn) -> Json:
        one, kept = hand_in.submission, tables.kept_grade(self.model, hand_in)
        row: Json = {"submission_id": one, "grade": None, "solved": None, "feedback": None, "kept": kept is not None}
        grade, out_of = tables.grade(self.model, hand_in), tables.out_of(self.model, one.scope, one.problem)
        if kept is not None:
            maximum = self.model.scalings[one.scope, one.problem].maximum
            feedback = f"points: {plain(kept)} of {maximum}, entered by your teacher"
            return row | {"grade": kept, "feedback": None if self.model.lacks_proof(hand_in) else feedback}
        if isinstance(grade, bool):
            return row | {"solved": grade, "feedback": f"solved: {'yes' if grade else 'no'}"}
        if grade is not None:
            return row | {"grade": grade, "feedback": f"points: {plain(rounded(grade, 2))} of {out_of}"}
        return row

    def compare_report(self, report: Json, rows: dict[str, Json], questions: dict[str, Question]) -> None:
        """The response to a grading or a filling. The rows and the questions are by user."""
        found = {row["stored_user_id"] or row["student"].split()[0]: row for row in report["hand_ins"]}
        flagged = {user: {"needs_teacher": True} for user in questions}
        self.expect_rows("report", found, {user: row | flagged.get(user, {}) for user, row in rows.items()})
        asked = [[one["parameter"], name.split()[0]] for one in report["questions"] for name in one["students"]]
        expected = [[question, user.split()[0]] for user, question in questions.items()]
        self.expect("report: questions", sorted(asked), sorted(expected))
        if questions:
            self.expect("report: complete", report["complete"], False)

    def compare_worksheet(self, report: Json, expected: dict[Participant, Decimal | None]) -> None:
        cells = {row["Identifier"]: row["Grade"] for row in read_csv(report["grades_csv"])}
        for participant, grade in expected.items():
            found = cells.get(f"Participant {participant.number}")
            self.expect("gradebook", Decimal(found) if found else None, grade, participant)

    # The rows that a site keeps

    def follow_events(self) -> None:
        """Delivers the new events to the site's rows, out of order and some of them twice."""
        self.tenant.await_events()
        events, has_more = [], True
        while has_more:
            page = self.tenant.get("/v1/events", **self.cursor).json()
            events += page["items"]
            self.cursor, has_more = {"after": page["next"]}, page["has_more"]
        choice = random.Random(len(self.model.submissions))
        events += choice.sample(events, len(events) // 4)
        choice.shuffle(events)
        for event in events:
            row = self.site_rows.get(event["aggregate_id"])
            if update := self.tenant.relay.update_for(event, row["marker"] if row else None):
                self.site_rows[event["aggregate_id"]] = update

    def compare_site(self) -> None:
        self.follow_events()
        expected = {}
        # An import has no events, and neither has a submission that's still waiting.
        for one in self.model.submissions:
            if not one.is_imported and (one.verdict or one.is_canceled):
                score = one.verdict and one.verdict.score
                expected[one.id] = {
                    "state": "cancelled" if one.is_canceled else "judged",
                    "verdict": one.verdict and one.verdict.name,
                    "score": score and score.total,
                    "max_score": score and score.out_of.total,
                }
                if one.verdict:
                    expected[one.id]["excluded"] = self.model.is_excluded(one)
        self.expect_rows("site", {id: row for id, row in self.site_rows.items() if id in expected}, expected)
