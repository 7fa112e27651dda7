"""The order service of the drill own-events: it changes orders, publishes the changes, and consumes them."""

import argparse
import json
import os
import random
import signal
from concurrent.futures import ThreadPoolExecutor
from typing import Any

import psycopg
import redis
from psycopg.types.json import Jsonb

Database = psycopg.Connection[tuple[Any, ...]]

STREAM = "{judge-relay}:own-events"
GROUP = "billing"
PRODUCERS = 4

TABLES = """
create schema shop;
create table shop.changes (number bigint primary key, order_id bigint not null, cents bigint not null);
create table shop.rollbacks (number bigint primary key);
create table shop.inbox (event_id uuid primary key, deliveries integer not null default 1);
-- No unique key on the change, so that a second effect would show.
create table shop.effects (serial bigserial, number bigint, order_id bigint, sequence bigint, cents bigint, version int)
"""

COUNTS = """
with intents as (select (payload ->> 'change')::bigint as number, count(*) from own_events group by 1),
     effects as (select number, count(*), sum(cents) as cents from shop.effects group by 1),
     ordered as (select sequence, row_number() over (partition by order_id order by serial) from shop.effects)
select json_build_object(
    'committed', (select count(*) from shop.changes),
    'with_one_intent', (select count(*) from shop.changes join intents using (number) where count = 1),
    'rolled_back', (select count(*) from shop.rollbacks),
    'intents_without_change', (select count(*) from intents left join shop.changes using (number) where cents is null),
    'intents', (select count(*) from own_events),
    'published', (select count(*) from own_events join shop.inbox using (event_id)),
    'applied_once', (select count(*) from shop.changes join effects using (number, cents) where count = 1),
    'applied_twice', (select count(*) from effects where count > 1),
    'out_of_order', (select count(*) from ordered where sequence <> row_number),
    'old_version', (select count(*) from shop.effects where version = 1),
    'duplicates', (select coalesce(sum(deliveries - 1), 0) from shop.inbox))
"""


class Options(argparse.Namespace):
    command: str
    first: int
    count: int
    seed: int
    version: int
    die: str | None

    def boundary(self, name: str) -> None:
        if self.die == name:
            os.kill(os.getpid(), signal.SIGKILL)


def connect() -> Database:
    return psycopg.connect(os.environ["DATABASE_URL"], autocommit=True)


def change_order(database: Database, number: int, options: Options) -> None:
    """One business transaction; repeating it changes nothing. Of every 22, one is cancelled and one is invalid."""
    chance = random.Random(f"{options.seed} {number}")
    order, euros = number // 44 * 4 + chance.randrange(4), chance.randrange(1, 100)
    amount = {"euros": euros} if options.version == 1 else {"cents": euros * 100}
    is_cancelled, is_invalid = number % 22 == 10, number % 22 == 21
    payload = {"change": number, "note": "x" * 70_000 if is_invalid else "", **amount}
    try:
        with database.transaction(force_rollback=is_cancelled):
            insert = "insert into shop.changes values (%s, %s, %s) on conflict do nothing"
            if database.execute(insert, (number, order, euros * 100)).rowcount:
                publish = "select publish('order', %s, 'OrderChanged', %s, schema_version => %s)"
                database.execute(publish, (order, Jsonb(payload), options.version))
            options.boundary("before-commit")
    except psycopg.errors.InvalidParameterValue:
        if not is_invalid:
            raise
    options.boundary("after-commit")
    if is_cancelled or is_invalid:
        database.execute("insert into shop.rollbacks values (%s) on conflict do nothing", (number,))


def produce(options: Options) -> None:
    def share(offset: int) -> None:
        with connect() as database:
            for number in range(options.first + offset, options.first + options.count, PRODUCERS):
                change_order(database, number, options)

    with ThreadPoolExecutor(PRODUCERS) as pool:
        list(pool.map(share, range(PRODUCERS)))


def apply(database: Database, event: dict[str, str]) -> None:
    payload, version = json.loads(event["payload"]), int(event["schema_version"])
    cents = payload["euros"] * 100 if version == 1 else payload["cents"]
    database.execute(
        """with seen as (insert into shop.inbox values (%s)
                         on conflict (event_id) do update set deliveries = inbox.deliveries + 1 returning deliveries)
           insert into shop.effects (number, order_id, sequence, cents, version)
           select %s, %s, %s, %s, %s from seen where deliveries = 1""",
        (event["event_id"], payload["change"], int(event["aggregate_id"]), int(event["sequence"]), cents, version),
    )


def consume(database: Database, options: Options) -> None:
    """Reads its pending entries, then the new ones, until none is left."""
    broker = redis.Redis.from_url(os.environ["REDIS_URL"].removeprefix("redis+"), decode_responses=True)
    try:
        broker.xgroup_create(STREAM, GROUP, "0", mkstream=True)
    except redis.ResponseError as error:
        if "BUSYGROUP" not in str(error):
            raise
    for start in ("0", ">"):
        while True:
            reply: Any = broker.xreadgroup(GROUP, "worker", {STREAM: start}, count=500)
            entries = reply[0][1] if reply else []
            if not entries:
                break
            with database.transaction():
                for _, event in entries:
                    apply(database, event)
                options.boundary("before-commit")
            options.boundary("after-commit")
            broker.xack(STREAM, GROUP, *(entry_id for entry_id, _ in entries))


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("command", choices=["setup", "produce", "consume"])
    for name, default in {"--first": 0, "--count": 1, "--seed": 1, "--version": 2}.items():
        parser.add_argument(name, type=int, default=default)
    parser.add_argument("--die", choices=["before-commit", "after-commit"])
    options = parser.parse_args(namespace=Options())
    with connect() as database:
        if options.command == "setup":
            database.execute(TABLES)
        elif options.command == "produce":
            produce(options)
        else:
            consume(database, options)
            database.execute("set enable_nestloop = off")  # The new tables have no statistics yet.
            print(json.dumps(database.execute(COUNTS).fetchall()[0][0]))


if __name__ == "__main__":
    main()
