"""A site on MySQL or MariaDB; docs/examples/mysql/README.md explains it. Each command may be killed at any line."""

import math
import os
import sys
import time
import uuid
from datetime import UTC
from pathlib import Path
from typing import Any

import pymysql
from judge_relay import Relay, RelayError, RowUpdate, payload_of
from judge_relay.schema import Event, SourceSubmissionBody, SubmissionJudgedData

relay = Relay(os.environ["RELAY"], os.environ["TOKEN"], retry_seconds=math.inf)
database = pymysql.connect(read_default_file=os.environ["MYSQL_OPTIONS"], charset="utf8mb4", autocommit=True)


def sql(statement: str, *values: object) -> list[dict[str, Any]]:
    with database.cursor(pymysql.cursors.DictCursor) as cursor:
        cursor.execute(statement, values)
        return list(cursor.fetchall())


def store(user: str, problem: str, language: str, source: str) -> str:
    """Step 1: commits the submission together with its outbox row. This works while judge-relay is down."""
    key = str(uuid.uuid4())
    insert = """insert into submissions (id, user_id, problem_id, language, source, submitted_at)
                values (%s, %s, %s, %s, %s, utc_timestamp(6))"""
    sql("begin")
    sql(insert, key, user, problem, language, source)
    sql("insert into outbox (submission_id) values (%s)", key)
    sql("commit")
    return key


def deliver(row: dict[str, Any]) -> None:
    """Step 2: sends a submission, and only then deletes its outbox row. The key makes a repeat harmless."""
    body: SourceSubmissionBody = {
        "external_id": row["id"],
        "user_id": row["user_id"],
        "problem_id": row["problem_id"],
        "language": row["language"],
        "source": row["source"],
        "submitted_at": row["submitted_at"].replace(tzinfo=UTC).isoformat(),
    }
    try:
        relay.submit(row["id"], body)
    except RelayError as error:
        if not error.is_refusal:
            raise
        refuse = "update submissions set state = 'refused', refusal = %s where id = %s and state = 'pending'"
        sql(refuse, str(error), row["id"])
    sql("delete from outbox where position = %s", row["position"])


def apply_once(event: Event) -> None:
    """Step 3: stores what the event changes, while the row is locked."""
    key = event["data"].get("external_id")
    sql("begin")
    if rows := sql("select marker from submissions where id = %s for update", key):
        if update := relay.update_for(event, rows[0]["marker"]):
            store_update(key, update)
        if judged := payload_of(event, SubmissionJudgedData):
            # An update can combine several events, so something that happens once for each event needs the event's ID.
            sql("insert ignore into notifications values (%s, %s, %s)", event["id"], key, judged["verdict"])
    sql("commit")


def store_update(key: object, update: RowUpdate) -> None:
    statement = """update submissions set state = %s, verdict = %s, score = %s, max_score = %s, excluded = %s,
                   marker = %s where id = %s"""
    outcome = update["state"], update["verdict"], update["score"], update["max_score"], update["excluded"]
    sql(statement, *outcome, update["marker"], key)


def deliver_forever() -> None:
    while True:
        rows = sql("select * from outbox join submissions on id = submission_id order by position limit 100")
        for row in rows:
            deliver(row)
        if not rows:
            time.sleep(0.2)


def receive_forever() -> None:
    cursor = sql("select next_cursor from feed")[0]["next_cursor"]
    for event in relay.events(cursor, save=lambda new: sql("update feed set next_cursor = %s", new)):
        apply_once(event)


match sys.argv[1:]:
    case ["store", user, problem, language, file]:
        print(store(user, problem, language, Path(file).read_text("utf-8")))
    case ["deliver"]:
        deliver_forever()
    case ["receive"]:
        receive_forever()
    case _:
        sys.exit("usage: backend.py store USER PROBLEM LANGUAGE FILE | deliver | receive")
