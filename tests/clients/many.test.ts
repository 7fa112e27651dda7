// Many submissions in the TypeScript package: against a running service, and a model of it that counts requests.
import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import { test } from "node:test";
import { type Fetch, Relay, RelayError } from "judge-relay";

const problem_id = randomUUID();
const program = (source: string) => ({ problem_id, user_id: "many", language: "cpp", source });

test("many are submitted, awaited and listed", { timeout: 120_000 }, async ({ signal }) => {
  const relay = new Relay(process.env.RELAY ?? "", process.env.TOKEN ?? "");
  await relay.uploadProblem(problem_id, { "cases/1.in": "1", "cases/1.out": Buffer.from("1") });
  await assert.rejects(relay.uploadProblem(problem_id, [["\u{1f600}", "\ud83d"]]), /"1\.out" has half of a surrogate/);
  const sources = ["// verdict: wa", "\ud83d", "#".repeat(9_000_000), "// verdict: never", "// verdict: ac"];
  const outcomes = await relay.submitMany(sources.map((source, at) => [`${problem_id}-${at}`, program(source)]));
  assert.deepEqual(
    outcomes.map((made) => (made instanceof RelayError ? made.status : 202)),
    [202, 422, 413, 202, 202],
  );
  assert.match(String(outcomes[1]), /422: \$\.source must/);

  const ids = outcomes.flatMap((made) => (made instanceof RelayError ? [] : made.id));
  const stop = new AbortController();
  const stopped = relay.waitForVerdicts(ids, { signal: stop.signal, onProgress: () => stop.abort() });
  await assert.rejects(stopped, { name: "AbortError" });
  await relay.cancel(ids[1]);
  const verdicts = (await relay.waitForVerdicts(ids, { signal })).map(({ verdict }) => verdict);
  assert.deepEqual(verdicts, ["wrong_answer", null, "accepted"]);
  await assert.rejects(relay.waitForVerdicts([...ids, randomUUID()]), { status: 404 });

  const listed = [];
  for await (const { id } of relay.submissions({ problem_id, limit: 2 })) listed.push(id);
  assert.deepEqual(listed, ids.sort().reverse());
  assert.ok((await relay.submissions({ external_id: [] }).next()).done);
});

test("batches are split, and a 503 halves one", async () => {
  for (const [count, size, largest, expected] of [
    [0, 1, 500, []],
    [201, 1, 500, [100, 100, 1]],
    [5, 250_000, 500, [3, 2]],
    [5, 1, 3, [5, 3, 2]],
  ] as const) {
    const batches: number[] = [];
    const fetch: Fetch = async (_, { body }) => {
      const { items }: { items: { idempotency_key: string }[] } = JSON.parse(String(body));
      batches.push(items.length);
      const answers = items.map((item) => ({ status: 202, submission: item.idempotency_key }));
      return new Response(JSON.stringify({ items: answers }), { status: items.length > largest ? 503 : 200 });
    };
    const relay = new Relay("http://127.0.0.1", "token", { fetch, onRetry: () => {} });
    const keys = Array.from({ length: count }, (_, key) => String(key));
    assert.deepEqual(await relay.submitMany(keys.map((key) => [key, program("#".repeat(size))])), keys);
    assert.deepEqual(batches, expected);
  }
});

const idOf = (number: number) => String(number).padStart(6, "0");

/** Submissions are numbers. A wait judges those up to its own, and then 150 of another client arrive. */
function modelOf(states: string[]): Fetch {
  const summary = (number: number) => ({ id: idOf(number), state: states[number] });
  return async (url) => {
    const { pathname, searchParams: query } = new URL(url);
    if (pathname === "/v1/submissions") {
      const end = Number(query.get("after") ?? states.length);
      const items = Array.from({ length: Math.min(end, Number(query.get("limit"))) }, (_, at) => summary(end - 1 - at));
      return new Response(JSON.stringify({ items, next: end > items.length ? String(end - items.length) : null }));
    }
    const number = Number(pathname.split("/").at(-1));
    if (Number(query.get("wait"))) {
      for (let at = 0; at <= number; at++) states[at] = states[at].replace("pending", "judged");
      states.push(...Array(150).fill("pending"));
    }
    return new Response(JSON.stringify(summary(number)));
  };
}

test("a wait needs few requests", async ({ mock }) => {
  const fetch = mock.fn(modelOf([...Array(5000).fill("judged"), "parked", ...Array(1999).fill("pending")]));
  const ids = Array.from({ length: 2000 }, (_, at) => idOf(5000 + at));
  const progress: string[] = [];
  const onProgress = (ended: number, total: number) => progress.push(`${ended} of ${total}`);
  const ended = await new Relay("http://127.0.0.1", "token", { fetch }).waitForVerdicts(ids, { onProgress });
  assert.deepEqual(
    ended,
    ids.map((id, at) => ({ id, state: at === 0 ? "parked" : "judged" })),
  );
  assert.deepEqual([progress[0], progress.at(-1)], ["1 of 2000", "2000 of 2000"]);
  assert.ok(fetch.mock.callCount() < 60);
});

test("a slow submission hides no progress", async ({ mock }) => {
  const states = Array(500).fill("judging");
  const fetch = mock.fn(modelOf(states));
  const onProgress = (ended: number, total: number) => {
    assert.ok(fetch.mock.callCount() < 100);
    states.fill("judged", ended === total - 1 ? 0 : 1);
  };
  const ids = states.map((_, at) => idOf(at));
  await new Relay("http://127.0.0.1", "token", { fetch }).waitForVerdicts(ids, { onProgress });
});

test("old submissions are read singly", async ({ mock }) => {
  const fetch = mock.fn(modelOf(Array(9000).fill("pending")));
  const relay = new Relay("http://127.0.0.1", "token", { fetch });
  assert.deepEqual(await relay.waitForVerdicts([]), []);
  const states = (await relay.waitForVerdicts([idOf(1), idOf(4000)])).map(({ state }) => state);
  assert.deepEqual(states, ["judged", "judged"]);
  assert.ok(fetch.mock.callCount() < 10);
});
