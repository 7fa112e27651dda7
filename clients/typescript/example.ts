// A judge's backend. It may crash at any line: `node dist/example.js [PROBLEM LANGUAGE FILE]` continues the work.
import { readFileSync } from "node:fs";
import { Relay, RelayError } from "judge-relay";
import pg from "pg";

const relay = new Relay(process.env.RELAY ?? "", process.env.TOKEN ?? "");
const db = new pg.Pool({ connectionString: process.env.DATABASE_URL });
await db.query(`
  create table if not exists solutions (
    id text primary key, problem_id text, language text, source text, state text default 'waiting', message text,
    verdict text, score numeric, excluded boolean default false,
    judgings int default 0, sequence bigint default 0, at timestamptz default '-infinity');
  create table if not exists applied (event_id uuid primary key);
  create table if not exists feed as select '' as cursor`);

// Commit first, then submit whatever still waits. The key makes a repeat harmless.
const [problem, language, file] = process.argv.slice(2);
if (file) {
  const row = [problem, language, readFileSync(file, "utf8")];
  await db.query(
    "insert into solutions (id, problem_id, language, source) values (gen_random_uuid(), $1, $2, $3)",
    row,
  );
}
const waiting = await db.query("select id, problem_id, language, source from solutions where state = 'waiting'");
for (const { id, ...program } of waiting.rows) {
  try {
    await relay.submit(id, { ...program, user_id: "ann", external_id: id });
  } catch (error) {
    if (!(error instanceof RelayError && error.isRefusal)) throw error;
    await db.query("update solutions set state = 'refused', message = $1 where id = $2", [error.message, id]);
  }
}

// An event can come again at any age, so its id is committed with its effect, and kept. A late event changes nothing.
// A parked solution waits for an operator. A cancelled rejudge names the state "judged", and leaves the verdict.
// So does an exclusion: count only the solutions that are not `excluded`.
const states = new Map([
  ["SubmissionJudged", "judged"],
  ["SubmissionParked", "parked"],
  ["SubmissionCancelled", "cancelled"],
]);
const { cursor } = (await db.query("select cursor from feed")).rows[0];
for await (const event of relay.events(cursor, (next) => db.query("update feed set cursor = $1", [next]))) {
  if (!states.has(event.type)) continue;
  const { sequence, timestamp } = event;
  const { external_id, state = states.get(event.type), message, verdict, standing_verdict, excluded } = event.data;
  const score = event.data.score ?? event.data.standing_score;
  // An event with a higher sequence but an earlier time may be from before a data loss. Ask what holds now.
  const inDoubt = "select id from solutions where id = $1 and sequence < $2 and at > $3";
  const [found] = (await db.query(inDoubt, [external_id, sequence, timestamp])).rows;
  const current = found && (await relay.find(found.id));
  if (current) {
    const correction = "update solutions set state = $1, verdict = $2, score = $3, excluded = $4 where id = $5";
    await db.query(correction, [current.state, current.verdict, current.score, Boolean(current.excluded_at), found.id]);
  }
  await db.query(
    `with unseen as (insert into applied values ($1) on conflict do nothing returning 1)
     update solutions set state = $3, message = $4, sequence = $7, at = $8, score = $9,
       verdict = coalesce($5::text, $6), judgings = judgings + ($5 is not null)::int, excluded = coalesce($10, excluded)
     from unseen where id = $2 and (at, sequence) < ($8, $7)`,
    [event.id, external_id, state, message, verdict, standing_verdict, sequence, timestamp, score, excluded],
  );
}
