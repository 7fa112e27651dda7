"""The Python package, and the examples of both packages behind a proxy that loses answers."""

import json
import os
import sqlite3
import subprocess
import sys
import tempfile
import threading
import time
import unittest
import uuid
from collections.abc import Callable
from contextlib import closing, suppress
from datetime import UTC, datetime, timedelta, timezone
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from typing import Any

import httpx
import psycopg
from judge_relay import Relay, RelayError, WebhookVerificationError, verify_webhook
from standardwebhooks import Webhook

ROOT = Path("../..").resolve()
SUBMISSION = ROOT / "docs/examples/submission.json"
RELAY = Relay(os.environ["RELAY"], os.environ["TOKEN"])


class Proxy(BaseHTTPRequestHandler):
    """Answers 503 while it is down. Otherwise it forwards each request, and cuts off the first answer of each method."""

    def do_GET(self) -> None:
        body = self.rfile.read(int(self.headers.get("content-length", 0)))
        if self.server.is_down:
            self.server.refused += 1
            self.send_error(503)
            return
        with suppress(OSError, httpx.TransportError):
            answer = RELAY.http.request(self.command, self.path, content=body, headers=dict(self.headers), timeout=60)
            self.send_response(answer.status_code)
            self.send_header("content-length", len(answer.content))
            self.send_header("content-type", answer.headers["content-type"])
            self.end_headers()
            self.wfile.write(answer.content if self.command in self.server.seen else answer.content[:5])
            self.server.seen.add(self.command)

    do_POST = do_GET

    def log_message(self, *_: object) -> None:
        pass


class Examples(unittest.TestCase):
    @classmethod
    def setUpClass(cls) -> None:
        upload = ["judge-relay", "problems", "upload", "sum", ROOT / "docs/examples/sum", "--comparison", "heng"]
        subprocess.run(upload, check=True)

    def setUp(self) -> None:
        self.directory = self.enterContext(tempfile.TemporaryDirectory())
        self.proxy = self.enterContext(ThreadingHTTPServer(("127.0.0.1", 0), Proxy))
        self.proxy.is_down, self.proxy.refused, self.proxy.seen = True, 0, set()
        threading.Thread(target=self.proxy.serve_forever).start()
        self.addCleanup(self.proxy.shutdown)

    def kill_when(self, command: list[Any], condition: Callable[[], Any]) -> None:
        environment = os.environ | {"RELAY": f"http://127.0.0.1:{self.proxy.server_port}"}
        deadline = time.monotonic() + 120
        with subprocess.Popen(command, cwd=self.directory, env=environment) as process:
            try:
                while not condition():
                    self.assertIsNone(process.poll())
                    self.assertLess(time.monotonic(), deadline)
                    time.sleep(0.05)
            finally:
                process.kill()

    def check(self, source: str, command: list[Any], database: Any) -> None:
        def value(sql: str) -> Any:
            return database.execute(sql).fetchall()[0][0]

        def solving(problem: str, directive: str) -> list[Any]:
            file = Path(self.directory, "solution.py")
            file.write_text(f"# verdict: {directive}")
            return [*command, problem, "python", file]

        def has(state: str) -> Callable[[], Any]:
            return lambda: value(f"select count(*) from solutions where state = '{state}'")

        def cancel_the_waiting_one() -> Any:
            for (key,) in database.execute("select id from solutions where state = 'waiting'").fetchall():
                if (found := RELAY.find(key)) and found["state"] != "cancelled":
                    RELAY.cancel(found["id"])
            return has("cancelled")()

        self.assertLess(len((ROOT / source).read_text().splitlines()), 45)
        # Between the commit and the request.
        self.kill_when(solving("sum", "accepted"), lambda: self.proxy.refused >= 2)
        self.proxy.is_down = False
        self.kill_when(command, lambda: value("select verdict from solutions") and value("select cursor from feed"))
        self.kill_when(solving("sum", "accepted"), lambda: value("select count(verdict) from solutions") == 2)
        rows = database.execute("select id, verdict from solutions").fetchall()
        self.assertEqual([row[1] for row in rows], ["accepted"] * 2)
        submitted = RELAY.http.get("/v1/submissions", params={"external_id": [row[0] for row in rows]})
        self.assertEqual(len(submitted.json()["items"]), 2)
        # The stored marker is what keeps a repeated event from being applied again.
        database.execute("update solutions set verdict = 'untouched'")
        database.execute("update feed set cursor = ''")
        self.kill_when(solving("sum", "accepted"), lambda: value("select count(verdict) from solutions") == 3)
        self.assertEqual(value("select count(*) from solutions where verdict = 'untouched'"), 2)
        # An exclusion keeps the verdict. A refusal stops neither this run nor the next ones.
        first = RELAY.find(rows[0][0])["id"]
        RELAY.http.post("/v1/admin/submissions:exclude", json={"selection": {"ids": [first]}}).raise_for_status()
        self.kill_when(solving("unknown", "accepted"), has("refused"))
        self.kill_when(solving("sum", "never"), cancel_the_waiting_one)
        self.kill_when(solving("sum", "system_error"), has("parked"))
        excluded = database.execute("select state, verdict from solutions where excluded").fetchall()
        self.assertEqual(excluded, [("judged", "accepted")])
        others = "select state, verdict, refusal from solutions where state <> 'judged' order by state"
        cancelled, parked, refused = database.execute(others).fetchall()
        self.assertEqual(cancelled, ("cancelled", None, None))
        self.assertEqual(parked, ("parked", None, None))
        self.assertIn("problem_id", refused[2])

    def test_python(self) -> None:
        with closing(sqlite3.connect(f"{self.directory}/judge.db", isolation_level=None, timeout=120)) as database:
            self.check("clients/python/example.py", [sys.executable, ROOT / "clients/python/example.py"], database)

    def test_typescript(self) -> None:
        command = ["node", Path("generated/typescript/example.ts").resolve()]
        with psycopg.connect(os.environ["DATABASE_URL"], autocommit=True) as database:
            self.check("clients/typescript/example.ts", command, database)

    def test_retries_end(self) -> None:
        with Relay(f"http://127.0.0.1:{self.proxy.server_port}", "token", retry_seconds=0.5) as relay:
            self.assertRaisesRegex(RelayError, "503", relay.submission, "id")


class Package(unittest.TestCase):
    def test_an_unprocessed_event_comes_again(self) -> None:
        cursors = [RELAY.http.get("/v1/events?after=now").json()["next"]]
        made = RELAY.submit("python-package", json.loads(SUBMISSION.read_text()))["id"]
        event = next(event for event in RELAY.events(cursors[-1], cursors.append) if event["aggregate_id"] == made)
        self.assertIn(event, RELAY.http.get("/v1/events", params={"after": cursors[-1]}).json()["items"])
        self.assertEqual(RELAY.details(event)["cases"], RELAY.submission(made, wait=30)["cases"])
        for url in os.environ["RELAY"] + RELAY.live_url(made)["url"], RELAY.full_live_url(made):
            self.assertIn('"accepted"', httpx.get(url, timeout=60).text)

    def test_ids_and_times_need_not_be_text(self) -> None:
        key, at = uuid.uuid4(), datetime.now(timezone(timedelta(hours=8))) - timedelta(minutes=1)
        RELAY.upload_problem(4711, [("1", "1")])
        program = {"language": "python", "source": "# verdict: accepted"}
        body = {"problem_id": 4711, "user_id": 42, "external_id": key, "scope": {"contest": 7}, "submitted_at": at}
        made = uuid.UUID(RELAY.submit(key, program | body)["id"])
        [judged] = RELAY.wait_for_verdicts([made], timeout=120)
        self.assertEqual((judged["user_id"], judged["external_id"]), ("42", str(key)))
        self.assertEqual(RELAY.find(key)["id"], str(made))
        self.assertEqual(len(list(RELAY.submissions(contest_id=7, from_=at - timedelta(hours=1)))), 1)
        self.assertEqual(list(RELAY.submissions(contest_id=7, to=at - timedelta(hours=1))), [])

    def test_a_refusal_is_not_repeated(self) -> None:
        with self.assertRaises(RelayError) as raised:
            next(RELAY.events("nonsense", print))
        self.assertEqual(raised.exception.problem["problems"][0]["path"], "query after")
        self.assertRegex(str(raised.exception), r"^judge-relay answered 422: query after must [^{]+$")

    def test_a_wait_ends(self) -> None:
        body = {"problem_id": "waits", "user_id": "ann", "language": "python", "source": "# verdict: never"}
        RELAY.upload_problem("waits", [("1", "1")])
        made = RELAY.submit("python-waits", body)["id"]
        self.assertRaises(TimeoutError, RELAY.wait_for_verdict, made, timeout=0.1)
        RELAY.cancel(made)
        self.assertEqual(RELAY.wait_for_verdict(made)["state"], "cancelled")

    def test_only_authentic_and_recent_webhooks_pass(self) -> None:
        secret, body, now = "whsec_" + "A" * 32, '{"id": "判"}'.encode(), datetime.now(UTC)

        def headers(at: datetime) -> dict[str, str]:
            signatures = f"v1,b2xk {Webhook(secret).sign('1', at, body)}"
            return {"Webhook-Id": "1", "Webhook-Timestamp": str(int(at.timestamp())), "Webhook-Signature": signatures}

        self.assertEqual(verify_webhook(secret, body, headers(now)), {"id": "判"})
        for request in [(body + b" ", headers(now)), (body, headers(now - timedelta(hours=1))), (body, {})]:
            self.assertRaises(WebhookVerificationError, verify_webhook, secret, *request)
