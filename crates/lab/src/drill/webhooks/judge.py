"""A small online judge on MariaDB that learns its verdicts only from webhooks.

The drill `webhooks` runs it and kills it. The environment variable JUDGE holds its settings as JSON.
"""

import json
import os
import random
import threading
import time
from http.client import HTTPException
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from typing import Any
from urllib.request import Request, urlopen

import pymysql
from standardwebhooks import Webhook, WebhookVerificationError

SETTINGS = json.loads(os.environ["JUDGE"])
SUBMITTERS = 4
SCHEMA = """
create database if not exists judge;
create table if not exists judge.submissions (id int primary key, relay_id char(36));
create table if not exists judge.inbox (event_id char(36) primary key);
create table if not exists judge.verdicts (id serial, submission int, generation int, verdict text, cases int);
create table if not exists judge.ignored (id serial, reason text)
"""


def connect() -> Any:
    return pymysql.connect(unix_socket=SETTINGS["socket"], user="judge", autocommit=True, ssl_disabled=True)


def query(sql: str, *values: Any) -> list[Any]:
    with connect() as database, database.cursor() as cursor:
        cursor.execute(sql, values)
        return list(cursor.fetchall())


def apply(event: dict[str, Any]) -> None:
    """Commits the event's id with its effect. Nothing here corrects the order, so the drill sees the sender's."""
    with connect() as database, database.cursor() as cursor:
        database.begin()
        if not cursor.execute("insert ignore into judge.inbox values (%s)", [event["id"]]):
            cursor.execute("insert into judge.ignored (reason) values ('duplicate')")
        elif event["type"] == "SubmissionJudged":
            data = event["data"]
            cursor.execute(
                "insert into judge.verdicts (submission, generation, verdict, cases) values (%s, %s, %s, %s)",
                [data["external_id"], data["generation"], data["verdict"], len(event["details"]["cases"])],
            )
        database.commit()


class Handler(BaseHTTPRequestHandler):
    def do_POST(self) -> None:
        length = int(self.headers["content-length"])
        body = self.rfile.read(length)
        if len(body) < length:
            return  # The sender was killed.
        try:
            event = Webhook(SETTINGS["secret"]).verify(body, dict(self.headers))
        except WebhookVerificationError:
            query("insert into judge.ignored (reason) values ('signature')")
            return self.answer(401)
        # The drill's faults. A slow second verdict would be overtaken by a third that is sent too early.
        if event["data"].get("generation") == 2:
            time.sleep(0.5)
        # Some requests fail before the commit, and as many after it.
        chance = random.random() / SETTINGS["failure_rate"]
        if chance >= 0.5:
            apply(event)
        self.answer(500 if chance < 1 else 200)

    def do_GET(self) -> None:
        """Reports the tables to the drill."""
        verdicts = "select concat_ws(' ', submission, generation, verdict, cases) from judge.verdicts"
        report = {
            "submitted": dict(query("select relay_id, concat(id) from judge.submissions where relay_id is not null")),
            "verdicts": [row[0] for row in query(f"{verdicts} order by submission, id")],
            "ignored": dict(query("select reason, count(*) from judge.ignored group by reason")),
        }
        self.answer(200, json.dumps(report).encode())

    def answer(self, status: int, body: bytes = b"") -> None:
        self.send_response(status)
        self.send_header("Content-Type", "application/json")
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)


def send(number: int) -> str:
    """Repeats the request with the same key until a replica accepts it."""
    body = SETTINGS["bodies"][number % len(SETTINGS["bodies"])] | {"external_id": str(number)}
    headers = {
        "Authorization": f"Bearer {SETTINGS['token']}",
        "Content-Type": "application/json",
        "Idempotency-Key": str(number),
    }
    while True:
        url = random.choice(SETTINGS["replicas"]) + "/v1/submissions"
        try:
            with urlopen(Request(url, json.dumps(body).encode(), headers), timeout=10) as answer:
                return str(json.load(answer)["id"])
        except (OSError, HTTPException):
            time.sleep(0.1)


def submit(first: int) -> None:
    """Commits each submission before its request. After a crash, those without a relay_id are sent again."""
    sent = {row[0] for row in query("select id from judge.submissions where relay_id is not null")}
    for number in range(first, SETTINGS["count"], SUBMITTERS):
        if number not in sent:
            query("insert ignore into judge.submissions (id) values (%s)", number)
            query("update judge.submissions set relay_id = %s where id = %s", send(number), number)
            time.sleep(SETTINGS["seconds"] / SETTINGS["count"] * SUBMITTERS)


if __name__ == "__main__":
    for statement in SCHEMA.split(";"):
        query(statement)
    ThreadingHTTPServer.request_queue_size = 128
    server = ThreadingHTTPServer(("127.0.0.1", SETTINGS["port"]), Handler)
    for first in range(SUBMITTERS):
        threading.Thread(target=submit, args=[first], daemon=True).start()
    server.serve_forever()
