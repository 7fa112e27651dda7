"""One `judge-relay up` that all histories share, and a tenant in it for each history.

This is the only file that knows the service's internal tables. It uses them for what can't be done from outside.
"""

import io
import itertools
import os
import socket
import subprocess
import tempfile
import threading
import time
import zipfile
from collections.abc import Callable, Iterator, Sequence
from contextlib import ExitStack, contextmanager
from datetime import datetime
from pathlib import Path
from typing import Any, cast
from urllib.parse import quote

import httpx
import psycopg
from judge_relay import Relay
from psycopg.rows import DictRow, dict_row

from steps import Scope

LIMIT_SECONDS = 120
# Whatever is sent to this lane waits until it's canceled.
PAUSED_LANE = "paused"
# An upload that's waiting for its trial is stored under a hidden tenant.
OPEN_VERIFICATIONS = """verifications v join problem_versions p on p.id = v.version_id
    where p.tenant in (%(tenant)s, '~verify:' || %(tenant)s) and v.finished_at is null"""

Json = dict[str, Any]


class ServiceError(Exception):
    """The service rejected a request or didn't finish something. The first argument says what kind of thing."""


def until(what: str, is_done: Callable[[], object], pause: float = 0.05, pause_max: float = 0.3) -> None:
    deadline = time.monotonic() + LIMIT_SECONDS
    while not is_done():
        if time.monotonic() > deadline:
            raise ServiceError(f"timed out waiting until {what}")
        time.sleep(pause)
        pause = min(pause * 1.5, pause_max)


def checked(response: httpx.Response) -> httpx.Response:
    if response.is_error:
        request = response.request
        raise ServiceError(f"{request.method} returned {response.status_code}", str(request.url), response.text)
    return response


def zipped(files: dict[str, str]) -> bytes:
    """The same files always give the same bytes."""
    with zipfile.ZipFile(packed := io.BytesIO(), "w") as archive:
        for path, text in files.items():
            archive.writestr(zipfile.ZipInfo(path), text)
    return packed.getvalue()


def scope_ids(scope: Scope) -> dict[str, str]:
    return {f"{kind}_id": name for kind, name in scope.named().items()}


def scope_flags(scope: Scope) -> list[str]:
    return [f"--{kind}={name}" for kind, name in scope.named().items()]


class Installation:
    def __init__(self, program: Path, stack: ExitStack) -> None:
        self.program = program
        self.folder = Path(stack.enter_context(tempfile.TemporaryDirectory()))
        # Root's PostgreSQL runs as another user.
        self.folder.chmod(0o711)
        with socket.create_server(("127.0.0.1", 0)) as reserved:
            address = f"127.0.0.1:{reserved.getsockname()[1]}"
        self.url = f"http://{address}"
        token = os.urandom(20).hex()
        self.variables = {name: os.environ[name] for name in ["PATH", "TMPDIR"] if name in os.environ}
        self.variables["JUDGE_RELAY_STORE_TIMEOUT_FACTOR"] = "10"
        settings = {
            "JUDGE_RELAY_DATA": f"{self.folder}/relay",
            "JUDGE_RELAY_LISTEN": address,
            "JUDGE_RELAY_ADMIN_TOKEN": token,
            "JUDGE_RELAY_KEEP_SUBMISSIONS_DAYS": "365",
            "JUDGER_ONLY_LANGUAGES": "c",
            # The programs are the test's own, and setting up bubblewrap would cost more than running them.
            "JUDGER_ISOLATION": "landlock,none",
        }
        log = self.folder / "up.log"
        with log.open("wb") as output:
            service = subprocess.Popen([program, "up"], env=self.variables | settings, stderr=output)
        stack.callback(service.wait, LIMIT_SECONDS)
        stack.callback(service.terminate)
        until("the service is up", lambda: "until Ctrl-C" in log.read_text() or service.poll() is not None)
        if service.poll() is not None:
            raise ServiceError("the service didn't start", log.read_text())

        self.admin = stack.enter_context(self.client(token))
        with self.connect() as database:
            self.tables = {row["tablename"] for row in database.execute("select tablename from pg_tables")}
            # The lanes that exist are shared, and the gradings of other histories need all of them.
            database.execute(
                "insert into lanes (name, weight, position, paused) values (%s, 1, 99, true)", [PAUSED_LANE]
            )
        self.numbers = itertools.count()
        # These keep the histories within a replica's limits, so no request has to be retried.
        self.gradings = threading.Semaphore(3)
        self.transfers = threading.Semaphore(2)
        self.reads = threading.Semaphore(2)
        self.sweeper = threading.Lock()

    def client(self, token: str) -> httpx.Client:
        headers = {"Authorization": f"Bearer {token}"}
        # Loading certificates would cost more than most steps. Idle connections are closed before the service does it.
        limits = httpx.Limits(keepalive_expiry=1)
        transport = httpx.HTTPTransport(verify=False, limits=limits)
        return httpx.Client(
            base_url=self.url, headers=headers, timeout=LIMIT_SECONDS, transport=transport, trust_env=False
        )

    def database_url(self, role: str = "postgres") -> str:
        return f"postgres://{role}@{quote(f'{self.folder}/relay/postgres', safe='')}:5432/postgres"

    def connect(self) -> psycopg.Connection[DictRow]:
        return psycopg.connect(self.database_url(), autocommit=True, row_factory=dict_row, options="-c timezone=UTC")


class Tenant:
    def __init__(self, installation: Installation, stack: ExitStack) -> None:
        self.installation = installation
        self.name = f"history{next(installation.numbers)}"
        new_token = {"name": self.name, "tenant": self.name, "role": "admin"}
        token = checked(installation.admin.post("/v1/admin/tokens", json=new_token)).json()["token"]
        self.http = stack.enter_context(installation.client(token))
        self.relay = stack.enter_context(Relay(installation.url, token))
        self.database = stack.enter_context(installation.connect())
        self.folder = Path(stack.enter_context(tempfile.TemporaryDirectory(dir=installation.folder)))
        # The commands log in with a role of their own, which tells their connections from all others.
        self.sql(f"create role {self.name} login superuser")

    def get(self, path: str, **parameters: Any) -> httpx.Response:
        with self.installation.reads:
            return checked(self.http.get(path, params=parameters))

    def post(self, path: str, **options: Any) -> Json:
        return cast(Json, checked(self.http.post(path, **options)).json())

    def sql(self, statement: str, **parameters: object) -> list[DictRow]:
        cursor = self.database.execute(statement, {"tenant": self.name} | parameters)
        return cursor.fetchall() if cursor.description else []

    def exists(self, query: str, **parameters: object) -> bool:
        return bool(self.sql(f"select exists ({query})", **parameters)[0]["exists"])

    def now(self) -> datetime:
        return cast(datetime, self.sql("select clock_timestamp() as now")[0]["now"])

    def submissions(self) -> list[Json]:
        """The oldest first."""
        page = checked(self.http.get("/v1/submissions", params={"limit": 200})).json()
        assert page["next"] is None
        return cast(list[Json], page["items"][::-1])

    def submission_count(self) -> int:
        return len(self.sql("select from submissions where tenant = %(tenant)s"))

    def is_verifying(self) -> bool:
        return self.exists(f"select from {OPEN_VERIFICATIONS}")

    def command(self, *arguments: str | Path, kill_when: Callable[[], bool] | None = None) -> tuple[int, str]:
        """Returns the exit code, which is negative if the command was killed, and the output."""
        variables = {"DATABASE_URL": self.installation.database_url(self.name), "JUDGE_RELAY_ADMIN_TENANT": self.name}
        log = self.folder / "command.log"
        with log.open("wb") as output:
            process = subprocess.Popen(
                [self.installation.program, *arguments],
                env=self.installation.variables | variables | {"TMPDIR": str(self.folder)},
                cwd=self.folder,
                stdin=subprocess.DEVNULL,
                stdout=output,
                stderr=output,
            )
        try:
            until("a command ends", lambda: process.poll() is not None or (kill_when and kill_when()), 0.01, 0.03)
        finally:
            process.kill()
        return process.wait(), log.read_text()

    @contextmanager
    def locked(self, submission_id: str) -> Iterator[Callable[[], bool]]:
        """Locks a submission, and yields a function that says whether a command is waiting for it."""
        with self.installation.connect() as holder, holder.transaction():
            holder.execute("select from submissions where id = %s for update", [submission_id])
            waiting = "select from pg_stat_activity where usename = %(tenant)s and %(pid)s = any(pg_blocking_pids(pid))"
            yield lambda: self.exists(waiting, pid=holder.info.backend_pid)

    @contextmanager
    def interrupting(self, submission_id: str) -> Iterator[None]:
        """Ends the connection of the actor that reaches this submission for a batch that the block starts."""
        with self.installation.connect() as holder, holder.transaction():
            # Unlike `for update`, this lets the batch select the submission.
            holder.execute("select from submissions where id = %s for no key update", [submission_id])
            yield
            end = "select pg_terminate_backend(pid) from pg_stat_activity where %(pid)s = any(pg_blocking_pids(pid))"
            until("a batch reaches a locked submission", lambda: self.sql(end, pid=holder.info.backend_pid))

    def await_disconnection(self) -> None:
        """A statement of a killed command can still commit until PostgreSQL notices that it's gone."""
        connections = "select from pg_stat_activity where usename = %(tenant)s"
        until("a killed command's connections are closed", lambda: not self.exists(connections))
        if "unfinished_user_changes" in self.installation.tables:
            self.sql("update unfinished_user_changes set lease_until = now() where tenant = %(tenant)s")

    def settle(self) -> None:
        """Waits until the service has nothing left to do for this tenant, without making it do anything."""
        work = [
            f"submissions where tenant = %(tenant)s and state in ('pending', 'judging') and lane <> '{PAUSED_LANE}'",
            "rejudge_batches where tenant = %(tenant)s and state in ('running', 'applying')",
            OPEN_VERIFICATIONS,
        ]
        queues = self.installation.tables & {"grading_changes", "unfinished_user_changes"}
        work += [f"{queue} where tenant = %(tenant)s" for queue in queues]
        query = " union all ".join(f"select from {one}" for one in work)
        until("things have settled", lambda: not self.exists(query))

    def await_events(self) -> None:
        missing = """select o.event_id from submissions s join outbox_events o on o.aggregate_id = s.id
            where s.tenant = %(tenant)s and o.destination = 'events'
            except select id from event_log where tenant = %(tenant)s"""
        until("the feed has every event", lambda: not self.exists(missing))

    def age_judging(self, ids: Sequence[str]) -> None:
        """An erasure waits until the judge can't resend a result. This spares it the wait."""
        for table, key, column in [
            ("judge_attempts", "submission_id", "finished_at"),
            ("results", "submission_id", "applied_at"),
            ("outbox_events", "aggregate_id", "published_at"),
        ]:
            age = f"update {table} set {column} = {column} - interval '11 minutes' where {key} = any(%(ids)s::uuid[])"
            self.sql(age, ids=ids)

    def expire(self, ids: Sequence[str]) -> None:
        """Has retention delete these submissions. It only ages times that no result shows."""

        def is_swept() -> bool:
            left = self.sql("select id from submissions where id = any(%(ids)s::uuid[]) order by id", ids=ids)
            if not left:
                return True
            self.sql("update submissions set updated_at = '2000-01-01' where id = any(%(ids)s::uuid[])", ids=ids)
            self.sql(
                """update outbox_events set published_at = published_at - interval '2 years',
                    superseded_at = superseded_at - interval '2 years' where aggregate_id = any(%(ids)s::uuid[])""",
                ids=ids,
            )
            # The sweeper doesn't look beyond a page of young submissions, and it only starts once a minute.
            before = "select id from submissions where id < %(first)s order by id desc limit 1"
            self.sql(f"update sweeps set cursor_id = ({before}) where kind = 'submissions'", first=left[0]["id"])
            checked(self.installation.admin.post("/v1/admin/actors/RetentionSweeper:restart"))
            return False

        with self.installation.sweeper:
            until("retention has deleted the submissions", is_swept, 0.5, 1)
