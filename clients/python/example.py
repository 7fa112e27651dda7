"""A judge's backend. It may crash at any line: `python example.py [PROBLEM LANGUAGE FILE]` continues the work."""

import os
import sqlite3
import sys
import uuid
from datetime import datetime
from pathlib import Path

from judge_relay import Relay, RelayError

relay = Relay(os.environ["RELAY"], os.environ["TOKEN"])
db = sqlite3.connect("judge.db", isolation_level=None)
db.executescript("""
    create table if not exists solutions (
        id text primary key, problem text, language text, source text, state text default 'waiting', message text,
        verdict text, score real, excluded int default 0,
        judgings int default 0, sequence int default 0, at real default 0);
    create table if not exists applied (event_id text primary key);
    create table if not exists feed as select '' as cursor""")

# Commit first, then submit whatever still waits. The key makes a repeat harmless.
if sys.argv[1:]:
    row = [str(uuid.uuid4()), sys.argv[1], sys.argv[2], Path(sys.argv[3]).read_text("utf-8")]
    db.execute("insert into solutions (id, problem, language, source) values (?, ?, ?, ?)", row)
waiting = db.execute("select id, problem, language, source from solutions where state = 'waiting'").fetchall()
for key, problem, language, source in waiting:
    try:
        relay.submit(
            key, {"problem_id": problem, "user_id": "ann", "language": language, "source": source, "external_id": key}
        )
    except RelayError as error:
        if not error.is_refusal:
            raise
        db.execute("update solutions set state = 'refused', message = ? where id = ?", [str(error), key])

# An event can come again at any age, so its id is committed with its effect, and kept. A late event changes nothing.
# A parked solution waits for an operator. A cancelled rejudge names the state "judged", and leaves the verdict.
# So does an exclusion: count only the solutions that are not `excluded`.
STATES = {"SubmissionJudged": "judged", "SubmissionParked": "parked", "SubmissionCancelled": "cancelled"}
(cursor,) = db.execute("select cursor from feed").fetchone()
for event in relay.events(cursor, save=lambda new: db.execute("update feed set cursor = ?", [new])):
    if event["type"] not in STATES:
        continue
    absent = dict.fromkeys(["message", "verdict", "standing_verdict", "score", "standing_score", "excluded"])
    values = {"state": STATES[event["type"]], **absent, **event["data"]}
    parameters = {**values, "at": datetime.fromisoformat(event["timestamp"]).timestamp()}
    # An event with a higher sequence but an earlier time may be from before a data loss. Ask what holds now.
    in_doubt = "select id from solutions where id = :external_id and sequence < :sequence and at > :at"
    if (found := db.execute(in_doubt, parameters).fetchone()) and (current := relay.find(found[0])):
        correction = [current["state"], current["verdict"], current["score"], bool(current["excluded_at"]), found[0]]
        db.execute("update solutions set state = ?, verdict = ?, score = ?, excluded = ? where id = ?", correction)
    db.execute("begin")
    if db.execute("insert or ignore into applied values (?)", [event["id"]]).rowcount:
        update = """update solutions set state = :state, message = :message, sequence = :sequence, at = :at,
                        verdict = coalesce(:verdict, :standing_verdict), judgings = judgings + (:verdict is not null),
                        score = coalesce(:score, :standing_score), excluded = coalesce(:excluded, excluded)
                    where id = :external_id and (at, sequence) < (:at, :sequence)"""
        db.execute(update, parameters)
    db.execute("commit")
