"""A judge's back end. It may crash at any line: `python example.py [SUBMISSION.json ...]` continues the work."""

import json
import os
import sqlite3
import sys
import uuid
from datetime import datetime
from pathlib import Path

from judge_relay import Relay

relay = Relay(os.environ["RELAY"], os.environ["TOKEN"])
db = sqlite3.connect("judge.db", isolation_level=None)
db.executescript("""
    create table if not exists solutions (
        id text primary key, body text, verdict text, judgings int default 0, sequence int default 0, at real default 0);
    create table if not exists applied (event_id text primary key);
    create table if not exists feed as select '' as cursor""")

# Commit first, then submit whatever lacks a verdict. The key makes a repeat harmless.
for path in sys.argv[1:]:
    db.execute("insert into solutions (id, body) values (?, ?)", [str(uuid.uuid4()), Path(path).read_text("utf-8")])
for key, body in db.execute("select id, body from solutions where verdict is null").fetchall():
    relay.submit(key, json.loads(body) | {"external_id": key})

# An event can come again at any age, so its id is committed with its effect, and kept. A late verdict changes nothing.
(cursor,) = db.execute("select cursor from feed").fetchone()
for event in relay.events(cursor, save=lambda new: db.execute("update feed set cursor = ?", [new])):
    db.execute("begin")
    is_new = db.execute("insert or ignore into applied values (?)", [event["id"]]).rowcount
    if is_new and event["type"] == "SubmissionJudged":
        update = """update solutions set verdict = :verdict, judgings = judgings + 1, sequence = :sequence, at = :at
                    where id = :external_id and (sequence < :sequence or at < :at)"""
        db.execute(update, event["data"] | {"at": datetime.fromisoformat(event["timestamp"]).timestamp()})
    db.execute("commit")
