"""A site on MySQL or MariaDB; docs/examples/mysql/README.md explains it. Each command may be killed at any line."""

import math
import os
import sys
import time
import uuid
from dataclasses import dataclass
from datetime import UTC, datetime
from pathlib import Path
from typing import Any

import pymysql
from judge_relay import Relay, RelayError, SubmissionState, payload_of
from judge_relay.schema import Event, SourceSubmissionBody, SubmissionJudgedData

EVENT_TYPES = {"SubmissionJudged", "SubmissionParked", "SubmissionCancelled"}

relay = Relay(os.environ["RELAY"], os.environ["TOKEN"], retry_seconds=math.inf)
database = pymysql.connect(read_default_file=os.environ["MYSQL_OPTIONS"], charset="utf8mb4", autocommit=True)


@dataclass
class Outcome:
    state: str
    verdict: str | None
    score: float | None
    max_score: float | None
    excluded: bool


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
    """Step 3: commits the event's id together with its effects."""
    sql("begin")
    rows = sql("select * from submissions where id = %s for update", event["data"]["external_id"])
    if rows and not sql("select id from seen_events where id = %s", event["id"]):
        sql("insert into seen_events values (%s)", event["id"])
        apply(event, rows[0])
    sql("commit")


def apply(event: Event, row: dict[str, Any]) -> None:
    data = event["data"]
    at = datetime.fromisoformat(event["timestamp"]).astimezone(UTC).replace(tzinfo=None)
    if (at, data["sequence"]) > (row["event_at"], row["event_sequence"]):
        sql("update submissions set event_at = %s, event_sequence = %s where id = %s", at, data["sequence"], row["id"])
        store_outcome(row["id"], outcome_after(event, row))
        if event["type"] == "SubmissionJudged":
            sql("insert into notifications (submission_id, verdict) values (%s, %s)", row["id"], data["verdict"])
    elif data["sequence"] > row["event_sequence"] and (current := relay.find(row["id"])):
        # Time and sequence disagree only after judge-relay has lost data, so its current state decides.
        outcome = Outcome(
            state=current["state"],
            verdict=current.get("verdict"),
            score=current.get("score"),
            max_score=current.get("max_score"),
            excluded=current.get("excluded_at") is not None,
        )
        store_outcome(row["id"], outcome)


def outcome_after(event: Event, row: dict[str, Any]) -> Outcome:
    if judged := payload_of(event, SubmissionJudgedData):
        return Outcome(
            state=SubmissionState.JUDGED,
            verdict=judged["verdict"],
            score=judged.get("score"),
            max_score=judged.get("max_score"),
            excluded=judged["excluded"],
        )
    # An exclusion, its end, and a rejudge that is parked or cancelled all leave the earlier verdict and its score.
    data = event["data"]
    return Outcome(
        state=SubmissionState.PARKED if event["type"] == "SubmissionParked" else data["state"],
        verdict=data.get("standing_verdict"),
        score=data.get("standing_score"),
        max_score=data.get("standing_max_score"),
        excluded=data.get("excluded", row["excluded"]),
    )


def store_outcome(key: str, outcome: Outcome) -> None:
    update = "update submissions set state = %s, verdict = %s, score = %s, max_score = %s, excluded = %s where id = %s"
    sql(update, outcome.state, outcome.verdict, outcome.score, outcome.max_score, outcome.excluded, key)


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
        if event["type"] in EVENT_TYPES:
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
