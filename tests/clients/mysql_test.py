"""The example site of docs/examples/mysql/README.md, on a MariaDB and a `judge-relay up` of its own."""

import getpass
import shutil
import signal
import subprocess
import sys
from datetime import UTC, datetime
from pathlib import Path
from typing import Any

import pymysql

from installation import LIMIT_SECONDS, Installation, stop

EXAMPLES = Path("../../docs/examples").resolve()
BACKEND = EXAMPLES / "mysql/backend.py"
SOLUTION = EXAMPLES / "sum/submissions/accepted/sum.py"


class Site(Installation):
    def setUp(self) -> None:
        super().setUp()
        self.variables["MYSQL_OPTIONS"] = f"{self.folder}/my.cnf"
        self.start_mariadb()
        self.relay.upload_problem("sum", [("1 2", "3")], keep_options=False)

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

    def test_each_verdict_is_applied_once(self) -> None:
        for statement in ["insert into outbox", "commit"]:
            self.kill_before(statement, "store", "lost", "sum", "python", SOLUTION)
        self.assertEqual(self.column("select id from submissions"), [])

        key = self.store("ann")
        self.kill_before("delete from outbox", "deliver")
        first = self.relay.find(key)
        assert first
        self.relay.wait_for_verdict(first["id"], timeout=LIMIT_SECONDS)
        for statement in ["update submissions", "insert ignore into notifications", "commit"]:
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
        marker = f"select marker from submissions where id = '{key}'"
        before = self.column(marker)
        self.command("judge-relay", "lanes", "pause", "rejudge")
        self.command("judge-relay", "rejudge", "submission", submission)
        self.command("judge-relay", "cancel", submission)
        self.until(lambda: self.column(marker) != before, True)
        self.assertEqual(stored(), ["judged accepted 10 10"])
        self.assertEqual(result(), [])

        self.command("judge-relay", "include", submission)
        self.until(result, [10])
        self.assertEqual(self.notified().count("ann"), 3)
