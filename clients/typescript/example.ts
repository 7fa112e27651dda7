// A judge's back end. It may crash at any line: `node dist/example.js [SUBMISSION.json ...]` continues the work.
import { readFileSync } from "node:fs";
import { Relay } from "judge-relay";
import pg from "pg";

const relay = new Relay(process.env.RELAY ?? "", process.env.TOKEN ?? "");
const db = new pg.Pool({ connectionString: process.env.DATABASE_URL });
await db.query(`
  create table if not exists solutions (
    id text primary key, body json, verdict text, judgings int default 0, sequence bigint default 0, at timestamptz);
  create table if not exists applied (event_id uuid primary key);
  create table if not exists feed as select '' as cursor`);

// Commit first, then submit whatever lacks a verdict. The key makes a repeat harmless.
for (const path of process.argv.slice(2)) {
  await db.query("insert into solutions (id, body) values (gen_random_uuid(), $1)", [readFileSync(path, "utf8")]);
}
for (const { id, body } of (await db.query("select id, body from solutions where verdict is null")).rows) {
  await relay.submit(id, { ...body, external_id: id });
}

// An event can come again at any age, so its id is committed with its effect, and kept. A late verdict changes nothing.
const { cursor } = (await db.query("select cursor from feed")).rows[0];
for await (const event of relay.events(cursor, (next) => db.query("update feed set cursor = $1", [next]))) {
  if (event.type !== "SubmissionJudged") continue;
  await db.query(
    `with unseen as (insert into applied values ($1) on conflict do nothing returning 1)
     update solutions set verdict = $2, judgings = judgings + 1, sequence = $4, at = $5
     from unseen where id = $3 and (sequence < $4 or at < $5)`,
    [event.id, event.data.verdict, event.data.external_id, event.sequence, event.timestamp],
  );
}
