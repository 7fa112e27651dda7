// A judge's backend. It may crash at any line: `node example.ts [PROBLEM LANGUAGE FILE]` continues the work.
import { readFileSync } from "node:fs";
import { Relay, RelayError } from "judge-relay";
import pg from "pg";

const relay = new Relay(process.env.RELAY ?? "", process.env.TOKEN ?? "");
const db = new pg.Client({ connectionString: process.env.DATABASE_URL });
await db.connect();
await db.query(`
  create table if not exists solutions (
    id text primary key, problem_id text, language text, source text, refusal text,
    state text default 'waiting', verdict text, score numeric, excluded boolean default false, marker text);
  create table if not exists feed as select '' as cursor`);

// Commit first, then submit whatever is still waiting. The key makes it safe to resend a solution.
const [problem, language, file] = process.argv.slice(2);
if (file) {
  const insert = "insert into solutions (id, problem_id, language, source) values (gen_random_uuid(), $1, $2, $3)";
  await db.query(insert, [problem, language, readFileSync(file, "utf8")]);
}
const waiting = await db.query("select id, problem_id, language, source from solutions where state = 'waiting'");
for (const { id, ...program } of waiting.rows) {
  try {
    await relay.submit(id, { ...program, user_id: "ann", external_id: id });
  } catch (error) {
    if (!(error instanceof RelayError && error.isRefusal)) throw error;
    await db.query("update solutions set state = 'refused', refusal = $1 where id = $2", [error.message, id]);
  }
}

// A solution counts if it has a verdict and isn't excluded.
const STORE = "update solutions set state = $2, verdict = $3, score = $4, excluded = $5, marker = $6 where id = $1";
const { cursor } = (await db.query("select cursor from feed")).rows[0];
for await (const event of relay.events(cursor, (next) => db.query("update feed set cursor = $1", [next]))) {
  const id = event.data.external_id;
  await db.query("begin");
  const [row] = (await db.query("select marker from solutions where id = $1 for update", [id])).rows;
  const update = row && (await relay.updateFor(event, row.marker));
  if (update) await db.query(STORE, [id, update.state, update.verdict, update.score, update.excluded, update.marker]);
  await db.query("commit");
}
