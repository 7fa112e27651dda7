"""A judge's backend. It may crash at any line: `python example.py [PROBLEM LANGUAGE FILE]` continues the work."""

import os
import sqlite3
import sys
import uuid
from pathlib import Path

from judge_relay import Relay, RelayError

relay = Relay(os.environ["RELAY"], os.environ["TOKEN"])
db = sqlite3.connect("judge.db", isolation_level=None)
db.executescript("""
    create table if not exists solutions (
        id text primary key, problem text, language text, source text, refusal text,
        state text default 'waiting', verdict text, score real, excluded int default 0, marker text);
    create table if not exists feed as select '' as cursor""")

# Commit first, then submit whatever is still waiting. The key makes it safe to resend a solution.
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
        db.execute("update solutions set state = 'refused', refusal = ? where id = ?", [str(error), key])

# A solution counts if it has a verdict and isn't excluded.
STORE = """update solutions set state = :state, verdict = :verdict, score = :score, excluded = :excluded,
           marker = :marker where id = :id"""
(cursor,) = db.execute("select cursor from feed").fetchone()
for event in relay.events(cursor, save=lambda new: db.execute("update feed set cursor = ?", [new])):
    key = event["data"].get("external_id")
    db.execute("begin immediate")  # SQLite locks the whole database. Elsewhere, select the row `for update`.
    found = db.execute("select marker from solutions where id = ?", [key]).fetchone()
    if found and (update := relay.update_for(event, found[0])):
        db.execute(STORE, {**update, "id": key})
    db.execute("commit")
