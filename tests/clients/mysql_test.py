"""The example site of docs/guides/mysql.md, on a MariaDB and a `judge-relay up` of its own."""

import contextlib
import getpass
import os
import shutil
import signal
import socket
import subprocess
import sys
import tempfile
import time
import unittest
from collections.abc import Callable
from datetime import UTC, datetime
from pathlib import Path
from typing import Any

import pymysql
from judge_relay import Relay

EXAMPLES = Path("../../docs/examples").resolve()
BACKEND = EXAMPLES / "mysql/backend.py"
SOLUTION = EXAMPLES / "sum/submissions/accepted/sum.py"
LIMIT_SECONDS = 300
# The kernel gives out ports from 32768, and `judge-relay up` gives its stores ports from 20000.
PORTS = range(12_000, 20_000)


def free_port() -> int:
    for step in range(len(PORTS)):
        port = PORTS[(os.getpid() + step) % len(PORTS)]
        with contextlib.suppress(OSError), socket.create_server(("127.0.0.1", port)):
            return port
    message = f"no port in {PORTS} is free"
    raise OSError(message)


def stop(process: subprocess.Popen[bytes]) -> None:
    process.terminate()
    process.wait(LIMIT_SECONDS)


class Site(unittest.TestCase):
    def setUp(self) -> None:
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        # Root's PostgreSQL runs as another user.
        self.folder.chmod(0o711)
        address = f"127.0.0.1:{free_port()}"
        inherited = ["PATH", "PYTHONPATH", "TMPDIR", "JUDGER_ISOLATION", "JUDGER_ONLY_LANGUAGES"]
        self.variables = {name: os.environ[name] for name in inherited if name in os.environ} | {
            "JUDGE_RELAY_DATA": f"{self.folder}/relay",
            "JUDGE_RELAY_LISTEN": address,
            "JUDGE_RELAY_STORE_TIMEOUT_FACTOR": "10",
            "MYSQL_OPTIONS": f"{self.folder}/my.cnf",
            "RELAY": f"http://{address}",
        }
        self.start_mariadb()
        self.start_service()
        self.variables["TOKEN"] = self.command("bash", "-c", 'source "$JUDGE_RELAY_DATA/env.sh" && echo "$TOKEN"')
        self.relay = self.enterContext(Relay(self.variables["RELAY"], self.variables["TOKEN"]))
        self.relay.upload_problem("sum", [("1 2", "3")])

    def start_mariadb(self) -> None:
        data = self.folder / "mariadb"
        data.mkdir(0o700)
        temporary = self.folder / "mariadb-tmp"
        temporary.mkdir(0o700)
        program = shutil.which("mariadbd") or "/usr/sbin/mariadbd"
        options = ["--no-defaults", "--skip-networking", "--skip-grant-tables", "--innodb-log-file-size=16M"]
        places = [f"--user={getpass.getuser()}", f"--datadir={data}", f"--socket={data}/socket"]
        self.start("ready for connections", program, *options, *places, f"--tmpdir={temporary}")
        self.database = self.enterContext(pymysql.connect(unix_socket=f"{data}/socket", autocommit=True))
        schema = (EXAMPLES / "mysql/schema.sql").read_text().split(";")[:-1]
        for statement in ["create database site", "use site", *schema]:
            self.column(statement)
        Path(self.variables["MYSQL_OPTIONS"]).write_text(f"[client]\nsocket = {data}/socket\ndatabase = site\n")

    def start_service(self) -> None:
        self.service = self.start("until Ctrl-C", "judge-relay", "up")

    def start(self, awaited_log: str, *command: str | Path) -> subprocess.Popen[bytes]:
        with tempfile.NamedTemporaryFile(dir=self.folder, delete=False) as output:
            process = subprocess.Popen(command, env=self.variables, stderr=output)
        self.addCleanup(stop, process)
        log = Path(output.name)
        self.until(lambda: awaited_log in log.read_text() or process.poll() is not None, True)
        self.assertIsNone(process.poll(), log.read_text())
        return process

    def command(self, *command: str | Path) -> str:
        return subprocess.check_output(command, env=self.variables, text=True, timeout=LIMIT_SECONDS).strip()

    def kill_before(self, statement: str, *arguments: str | Path) -> None:
        with self.assertRaises(subprocess.CalledProcessError) as raised:
            self.command(sys.executable, "kill_before.py", statement, BACKEND, *arguments)
        self.assertEqual(raised.exception.returncode, -signal.SIGKILL)

    def store(self, user: str, problem: str = "sum") -> str:
        return self.command(sys.executable, BACKEND, "store", user, problem, "python", SOLUTION)

    def column(self, statement: str) -> list[Any]:
        with self.database.cursor() as cursor:
            cursor.execute(statement)
            return [row[0] for row in cursor.fetchall()]

    def notified(self) -> list[str]:
        return self.column("select user_id from notifications join submissions s on s.id = submission_id order by 1")

    def until(self, read: Callable[[], object], expected: object) -> None:
        deadline = time.monotonic() + LIMIT_SECONDS
        while (found := read()) != expected and time.monotonic() < deadline:
            time.sleep(0.1)
        self.assertEqual(found, expected)

    def test_each_verdict_is_applied_once(self) -> None:
        for statement in ["insert into outbox", "commit"]:
            self.kill_before(statement, "store", "lost", "sum", "python", SOLUTION)
        self.assertEqual(self.column("select id from submissions"), [])

        key = self.store("ann")
        self.kill_before("delete from outbox", "deliver")
        first = self.relay.find(key)
        assert first
        self.relay.wait_for_verdict(first["id"], timeout=LIMIT_SECONDS)
        for statement in ["update submissions", "insert into notifications", "commit"]:
            self.kill_before(statement, "receive")
            self.assertEqual(self.column("select state from submissions"), ["pending"])
        self.kill_before("update feed", "receive")
        self.assertEqual(self.notified(), ["ann"])

        # A deadline passes during an outage. Afterwards ann's request and her event are both repeated.
        stop(self.service)
        self.store("bob", "unknown")
        self.store("张三😀")
        deadline = datetime.now(UTC).isoformat()
        self.store("dee")
        for loop in ["deliver", "receive"]:
            self.start("is repeated", sys.executable, BACKEND, loop)
        self.start_service()
        outcomes = "select coalesce(verdict, state) from submissions order by user_id"
        self.until(lambda: self.column(outcomes), ["accepted", "refused", "accepted", "accepted"])
        self.until(lambda: self.column("select position from outbox"), [])
        self.assertEqual(self.notified(), ["ann", "dee", "张三😀"])
        self.assertEqual(len(self.relay.http.get("/v1/submissions").json()["items"]), 3)
        in_time = self.relay.results(to=deadline, trust_submitted_at=True)
        self.assertEqual([row["user_id"] for row in in_time], ["ann", "张三😀"])
        self.assertIn("张三", self.command("judge-relay", "results", "--to", deadline, "--trust-submitted-at"))

        self.relay.upload_problem("sum", [("1 2", "4"), ("2 2", "4")], points="100")
        self.command("judge-relay", "rejudge", "submission", first["id"])
        self.until(lambda: self.column(outcomes)[0], "wrong_answer")
        self.assertEqual(self.notified().count("ann"), 2)
        self.check_exclusions(first["id"], key)

    def check_exclusions(self, submission: str, key: str) -> None:
        def result() -> list[Any]:
            return self.column("select score from results where user_id = 'ann'")

        def stored() -> list[Any]:
            return self.column(
                f"select concat_ws(' ', state, verdict, score, max_score) from submissions where id = '{key}'"
            )

        self.assertEqual(result(), [50])
        self.command("judge-relay", "exclude", submission)
        self.until(result, [])
        self.assertEqual(stored(), ["judged wrong_answer 50 100"])

        # An exclusion outlasts a rejudge, also one that is cancelled.
        self.relay.upload_problem("sum", [("1 2", "3")], points="10")
        self.command("judge-relay", "rejudge", "submission", submission)
        self.until(stored, ["judged accepted 10 10"])
        self.assertEqual(result(), [])
        sequence = f"select event_sequence from submissions where id = '{key}'"
        before = self.column(sequence)
        self.command("judge-relay", "lanes", "pause", "rejudge")
        self.command("judge-relay", "rejudge", "submission", submission)
        self.command("judge-relay", "cancel", submission)
        self.until(lambda: self.column(sequence) > before, True)
        self.assertEqual(stored(), ["judged accepted 10 10"])
        self.assertEqual(result(), [])

        self.command("judge-relay", "include", submission)
        self.until(result, [10])

        # As after a loss of data, the event's time is earlier than the row's. The site then looks the submission up.
        self.column("update submissions set event_at = '2999-01-01', score = null")
        self.command("judge-relay", "exclude", submission)
        self.until(result, [])
        self.assertEqual(stored(), ["judged accepted 10 10"])
        self.assertEqual(self.notified().count("ann"), 3)
