"""The example site of docs/examples/java/README.md, started by the commands of that page."""

import json
import os
import re
import signal
import subprocess
import uuid
from concurrent.futures import ThreadPoolExecutor
from datetime import UTC, datetime, timedelta
from pathlib import Path
from typing import Any
from unittest import mock

import httpx
import psycopg
from judge_relay import sign_webhook

from installation import LIMIT_SECONDS, Installation, free_port

DOCS = Path("../../docs").resolve()
SOLUTION = DOCS / "examples/sum/submissions/accepted/sum.py"
# The rights that docs/start/one-machine.md gives.
ROLE = """create role backend login password 'change-me';
          create schema backend authorization backend;
          grant execute on function enqueue_source to backend"""
OTHER_SECRET = "whsec_" + "A" * 32
NOON = datetime(2000, 1, 1, 12, tzinfo=UTC)


def judged(solution: object, verdict: str, sequence: int, at: datetime = NOON) -> str:
    event = {"id": str(uuid.uuid4()), "type": "SubmissionJudged", "timestamp": at.isoformat(), "sequence": sequence}
    data = {"external_id": str(solution), "user_id": "张三", "verdict": verdict, "excluded": False}
    return json.dumps(event | {"data": data}, ensure_ascii=False)


class Site(Installation):
    def setUp(self) -> None:
        super().setUp()
        self.command("bash", "-c", 'source "$JUDGE_RELAY_DATA/env.sh" && psql "$DATABASE_URL" -c "$0"', ROLE)
        self.follow_guide()
        self.database_url = self.variables["JDBC_URL"].removeprefix("jdbc:") + "&password=change-me"
        self.database = self.enterContext(psycopg.connect(self.database_url, autocommit=True))

    def follow_guide(self) -> None:
        """Leaves the receiver running, and takes over the variables that the guide has set."""
        port = free_port()
        self.webhook_url = f"http://127.0.0.1:{port}/webhook"
        block = re.findall(r"```sh\n(.*?)```", (DOCS / "examples/java/README.md").read_text(), re.DOTALL)[0]
        block = re.sub("5433|8081", lambda found: str(port if found[0] == "8081" else self.postgres_port), block)
        (self.folder / "docs").symlink_to(DOCS)
        script = f'source "$JUDGE_RELAY_DATA/env.sh"\n{block}env -0 >variables'
        shell = subprocess.Popen(
            ["bash", "-e", "-o", "pipefail", "-c", script],
            cwd=self.folder,
            env=self.variables,
            stdout=subprocess.DEVNULL,
            process_group=0,
        )
        self.addCleanup(os.killpg, shell.pid, signal.SIGTERM)
        self.assertEqual(shell.wait(LIMIT_SECONDS), 0)
        self.variables = dict(line.split("=", 1) for line in (self.folder / "variables").read_text().split("\0")[:-1])

    def submit(self, user: int, problem: str, *options: str) -> subprocess.CompletedProcess[str]:
        command = ["java", "Site", "submit", str(user), problem, "python", str(SOLUTION), *options]
        return subprocess.run(
            command,
            cwd=self.folder,
            env=self.variables,
            capture_output=True,
            text=True,
            timeout=LIMIT_SECONDS,
            check=False,
        )

    def sign(self, body: str, age_seconds: int = 0) -> dict[str, str]:
        at = datetime.now(UTC) - timedelta(seconds=age_seconds)
        return sign_webhook(self.variables["WEBHOOK_SECRET"], body, at=at)

    def post(self, body: str, headers: dict[str, str] | None = None) -> int:
        headers = self.sign(body) if headers is None else headers
        return httpx.post(self.webhook_url, content=body, headers=headers, timeout=LIMIT_SECONDS).status_code

    def value(self, statement: str, *values: object) -> Any:
        return self.database.execute(statement, values).fetchall()[0][0]

    def unsubmitted_solution(self) -> Any:
        return self.value("insert into solutions (user_id, problem_id) values (0, 'sum') returning id")

    def outcome(self, solution: int) -> Any:
        """State, verdict, score, exclusion, and the number of applied events."""
        applied = "(select count(*) from history where solution_id = id)"
        columns = f"state, verdict, score, case when excluded then 'excluded' end, {applied}"
        return self.value(f"select concat_ws(' ', {columns}) from solutions where id = %s", solution)

    def test_the_site_keeps_its_promises(self) -> None:
        self.until(lambda: self.outcome(1), "judged accepted 1")
        self.check_transactions()
        self.check_secrets()
        self.check_signatures()
        self.check_repeats()
        self.check_concurrent_events()
        self.check_operator_actions()

    def check_transactions(self) -> None:
        self.assertIn("must name an uploaded problem", self.submit(7, "unknown").stderr)
        self.assertIn("options must be an object", self.submit(7, "sum", "[]").stderr)
        # This constraint fails at the commit, after the call of enqueue_source().
        self.database.execute("alter table solutions add constraint once unique (user_id) initially deferred")
        self.assertIn('violates unique constraint "once"', self.submit(42, "sum").stderr)
        self.database.execute("alter table solutions drop constraint once")

        solution = int(self.submit(2**40, "sum", '{"version": "3"}').stdout)
        self.until(lambda: self.outcome(solution), "judged accepted 1")
        self.assertEqual(self.value("select array_agg(id order by id) from solutions"), [1, solution])
        submissions = self.relay.http.get("/v1/submissions").json()["items"]
        submitted = [(item["external_id"], item["user_id"]) for item in submissions]
        self.assertEqual(submitted, [(str(solution), str(2**40)), ("1", "42")])

    def check_secrets(self) -> None:
        with mock.patch.dict(self.variables, CLASSPATH="classes"):
            error = self.submit(7, "sum").stderr
        self.assertIn("No suitable driver", error)
        self.assertNotIn("change-me", error)

    def check_signatures(self) -> None:
        solution = self.unsubmitted_solution()
        body = judged(solution, "accepted", 2)
        signed = self.sign(body)
        forged = sign_webhook(OTHER_SECRET, body)
        stale = self.sign(body, age_seconds=301)
        refused = [
            forged,
            stale,
            stale | {"webhook-timestamp": signed["webhook-timestamp"]},
            self.sign(body, age_seconds=-3600),
            self.sign(body.replace("accepted", "wrong_answer")),
            signed | {"webhook-timestamp": "9" * 30},
        ]
        for name in ["webhook-id", "webhook-timestamp", "webhook-signature"]:
            refused.append(signed | {name: "v1,"})
            refused.append({other: value for other, value in signed.items() if other != name})
        for headers in refused:
            self.assertEqual(self.post(body, headers), 401, headers)
        self.assertEqual(self.post(body.ljust(2**20 + 1)), 401)
        self.assertEqual(self.outcome(solution), "pending 0")

        both = f"{forged['webhook-signature']} {signed['webhook-signature']}"
        self.assertEqual(self.post(body, signed | {"webhook-signature": both}), 204)
        self.assertEqual(self.outcome(solution), "judged accepted 1")

    def check_repeats(self) -> None:
        solution = self.unsubmitted_solution()
        body = judged(solution, "accepted", 4)
        # An event that fails halfway leaves nothing, not even its id.
        self.database.execute("alter table solutions add constraint broken check (verdict is null) not valid")
        self.assertEqual(self.post(body), 500)
        self.database.execute("alter table solutions drop constraint broken")
        self.assertEqual(self.outcome(solution), "pending 0")

        unknown_type = judged(solution, "wrong_answer", 9).replace("SubmissionJudged", "OfALaterVersion")
        of_others = [judged(external_id, "wrong_answer", 9) for external_id in ["other", 9999, f"0{solution}"]]
        for event in [body, body, unknown_type, *of_others]:
            self.assertEqual(self.post(event), 204)
        self.assertEqual(self.outcome(solution), "judged accepted 1")
        self.assertEqual(self.post(judged(solution, "wrong_answer", 2)), 204)
        self.assertEqual(self.outcome(solution), "judged accepted 2")

    def check_concurrent_events(self) -> None:
        solution = self.unsubmitted_solution()
        events = [judged(solution, "accepted", 4)] * 4 + [judged(solution, "wrong_answer", 2)]
        blocked = "select count(*) from pg_stat_activity where usename = 'backend' and wait_event_type = 'Lock'"
        responses = []
        # The lock holds each request until all have begun. The older event is the last in line.
        with ThreadPoolExecutor(len(events)) as pool, psycopg.connect(self.database_url) as holder:
            holder.execute("select from solutions where id = %s for update", [solution])
            for event in events:
                responses.append(pool.submit(self.post, event))
                self.until(lambda: self.value(blocked), len(responses))
        self.assertEqual([response.result() for response in responses], [204] * len(events))
        self.assertEqual(self.outcome(solution), "judged accepted 2")

    def check_operator_actions(self) -> None:
        submission = self.relay.find("1")
        assert submission
        self.relay.upload_problem("sum", [("1 2", "4"), ("2 2", "4")], points="100")
        self.command("judge-relay", "rejudge", "submission", submission["id"])
        self.until(lambda: self.outcome(1), "judged wrong_answer 50 2")
        self.command("judge-relay", "exclude", submission["id"])
        self.until(lambda: self.outcome(1), "judged wrong_answer 50 excluded 3")
        self.command("judge-relay", "lanes", "pause", "rejudge")
        self.command("judge-relay", "rejudge", "submission", submission["id"])
        self.command("judge-relay", "cancel", submission["id"])
        self.until(lambda: self.outcome(1), "judged wrong_answer 50 excluded 4")
        self.command("judge-relay", "include", submission["id"])
        self.until(lambda: self.outcome(1), "judged wrong_answer 50 5")

        # As after a loss of data, the event has an earlier time but a higher sequence. The site looks the verdict up.
        self.database.execute("update solutions set verdict = null, score = null where id = 1")
        self.assertEqual(self.post(judged(1, "accepted", 99)), 204)
        self.assertEqual(self.outcome(1), "judged wrong_answer 50 6")

        # Without a submission to look up, as after an erasure, the site stores what the event contains.
        solution = self.unsubmitted_solution()
        parked = {"external_id": str(solution), "standing_verdict": "wrong_answer", "standing_score": 12.5}
        event = json.loads(judged(solution, "accepted", 4)) | {"type": "SubmissionParked", "data": parked}
        self.assertEqual(self.post(json.dumps(event)), 204)
        self.assertEqual(self.outcome(solution), "parked wrong_answer 12.5 1")
