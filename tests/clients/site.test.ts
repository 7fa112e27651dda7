// The TypeScript package as a course site uses it, with the real judger.
import assert from "node:assert/strict";
import { mkdir, mkdtemp, symlink, writeFile } from "node:fs/promises";
import { test } from "node:test";
import { Relay } from "judge-relay";

const relay = new Relay(process.env.RELAY ?? "", process.env.TOKEN ?? "");
const program = { language: "python", source: "print(3 * int(input()))" };

test("languages are listed", async () => {
  assert.ok((await relay.languages()).some(({ name }) => name === "python"));
});

test("pairs are uploaded and run", async () => {
  await relay.uploadProblem("typescript/判", [[Buffer.from("14"), "42"]], { samples: "1" });
  const { verdict, cases } = await relay.run({ ...program, problem_id: "typescript/判" });
  assert.deepEqual([verdict, cases[0].output.text], ["accepted", "42\n"]);
  assert.equal((await relay.problem("typescript/判")).cases[0].input.text, "14");
});

test("a program has further files", async () => {
  const { cases } = await relay.run({ language: "python", source: "import util", files: { "util.py": "print(42)" } });
  assert.equal(cases[0].output.text, "42\n");
});

test("a folder is uploaded with its links", async () => {
  const folder = await mkdtemp("generated/problem-");
  await mkdir(`${folder}/sample`);
  await writeFile(`${folder}/sample/1.in`, "0");
  await symlink("1.in", `${folder}/sample/1.out`);
  await relay.uploadProblem("typescript", folder);
  assert.equal((await relay.run({ ...program, problem_id: "typescript" })).verdict, "accepted");

  await writeFile(`${folder}/2.in`, "0");
  await symlink("../openapi.json", `${folder}/2.out`);
  await assert.rejects(relay.uploadProblem("typescript", folder), /link/);
});

test("verdicts are awaited and appear in the results", async () => {
  const problem_id = "typescript-graded";
  await relay.uploadProblem(problem_id, [["14", "42"]]);
  for (const user_id of ["ann", "bob"]) {
    const { id } = await relay.submit(`typescript-${user_id}`, { ...program, problem_id, user_id });
    assert.equal((await relay.waitForVerdict(id)).verdict, "accepted");
    await assert.rejects(relay.cancel(id), /has a verdict/);
  }
  const rows = [];
  for await (const row of relay.results({ problem_id, limit: 1 })) rows.push(`${row.user_id} ${row.solved}`);
  assert.deepEqual(rows, ["ann 1", "bob 1"]);
});

test("a disqualification covers a later submission", async () => {
  const name = "typescript-jury";
  await relay.uploadProblem(name, [["14", "42"]]);
  await assert.rejects(relay.disqualify(name, { contest_id: undefined }), /contest_id/);
  assert.equal((await relay.disqualify(name, { contest_id: "7", reason: "tester" })).existed, false);
  assert.ok((await relay.disqualifications()).some((one) => one.user_id === name && one.contest_id === "7"));
  const { id } = await relay.submit(name, { ...program, problem_id: name, user_id: name, scope: { contest: "7" } });
  assert.ok((await relay.waitForVerdict(id)).disqualified);
  await assert.rejects(relay.include(id), /disqualified/);
  assert.equal((await relay.reinstate(name, { contest_id: "7" })).submissions, 1);
  assert.deepEqual([(await relay.exclude(id)).excluded, (await relay.include(id)).excluded], [true, false]);
});

test("a rejudge starts once per key", { timeout: 120_000 }, async ({ signal }) => {
  const problem_id = "typescript-edited";
  await relay.uploadProblem(problem_id, [["14", "41"]]);
  const { id } = await relay.submit(problem_id, { ...program, problem_id, user_id: "ann" });
  for (let repeat = 0; repeat < 2; repeat++) {
    assert.equal((await relay.rejudge("typescript-appeal", id, { priority: "high" })).generation, 2);
    assert.equal((await relay.waitForVerdict(id)).verdict, "wrong_answer");
  }

  const version = await relay.uploadProblem(problem_id, [["14", "42"]]);
  const outdated = { problem_id, outdated: true };
  const batch = await relay.rejudgeBatch(version.id, outdated);
  while ((await relay.submission(id, { wait: 1 })).verdict !== "accepted") signal.throwIfAborted();
  assert.equal((await relay.rejudgeBatch(version.id, outdated)).id, batch.id);
});

test("a run is cancelled", async () => {
  const source = "import time; time.sleep(99)";
  const run = await relay.startRun({ ...program, source, time_limit_ms: 10_000, user_id: "ann" });
  await relay.cancelRun(run.id);
  assert.equal((await relay.waitForRun(run)).failure?.cause, "cancelled");
});
