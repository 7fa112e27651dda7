// The generated TypeScript client and node-postgres against a running service.
import assert from "node:assert/strict";
import { test } from "node:test";
import { setTimeout } from "node:timers/promises";
import createClient from "openapi-fetch";
import pg from "pg";
import type { components, paths } from "./generated/relay.ts";

type Schemas = components["schemas"];

const client = createClient<paths>({
  baseUrl: process.env.RELAY,
  headers: { Authorization: `Bearer ${process.env.TOKEN}` },
});

function request(content: string): Schemas["JudgeRequest"] {
  const runtime = { memory: 2 ** 27, cpuTime: 1000, output: 2 ** 26 };
  return {
    test: { cases: [{ input: "in", output: "in" }], policy: "all" },
    dynamicFiles: [{ type: "remote", name: "in", file: { type: "direct", content: "1\n" } }],
    judge: {
      type: "normal",
      user: {
        source: { type: "direct", content },
        environment: { language: "cpp", system: "Linux", arch: "x64", options: { o2: true } },
        limit: { runtime, compiler: { ...runtime, message: 1024 } },
      },
    },
  };
}

function submit(key: string, user_id: string, request: Schemas["JudgeRequest"]) {
  return client.POST("/v1/submissions", {
    params: { header: { "Idempotency-Key": key } },
    body: { problem_id: "1000", user_id, request },
  });
}

test("submit, read and list", { timeout: 120_000 }, async ({ signal }) => {
  const { data: made } = await submit("typescript", "typescript", request("// verdict: accepted"));
  assert.ok(made);
  const read = async () => (await client.GET("/v1/submissions/{id}", { params: { path: { id: made.id } } })).data;
  while ((await read())?.state !== "judged") await setTimeout(50, null, { signal });
  assert.equal((await read())?.verdict, "accepted");
  const { data: list } = await client.GET("/v1/submissions", { params: { query: { user_id: "typescript" } } });
  assert.deepEqual(
    list?.items.map((item) => item.id),
    [made.id],
  );
});

test("the compiler refuses what the service refuses", async () => {
  const wrong = request("");
  // @ts-expect-error: there is no such policy
  wrong.test.policy = "some";
  assert.equal((await submit("wrong", "u", wrong)).error?.problems?.[0].path, "$.request.test.policy");
});

test("node-postgres gives the same submission as HTTP", async () => {
  const database = new pg.Pool({ connectionString: process.env.DATABASE_URL, allowExitOnIdle: true });
  for (const [key, parameters, source] of [
    ["untyped", "$1, $2, $3, $4", "\0😀"],
    ["typed", "$1::jsonb, $2::int, $3::bigint, $4", "// 中文"],
  ]) {
    const { rows } = await database.query(`select enqueue(${parameters}) as id`, [request(source), 42, 1000, key]);
    assert.equal((await submit(key, "42", request(source))).data?.id, rows[0].id);
  }
});

test("node-postgres calls publish() with and without types", async () => {
  const database = new pg.Pool({ connectionString: process.env.DATABASE_URL, allowExitOnIdle: true });
  const publish = async (parameters: string) =>
    (await database.query(`select publish('order', ${parameters}, idempotency_key => 'node')`, [42, { a: 1 }])).rows;
  assert.deepEqual(await publish("$1, 'Paid', $2"), await publish("$1::int, 'Paid', $2::jsonb"));
});
