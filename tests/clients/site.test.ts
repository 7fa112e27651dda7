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
  assert.equal((await relay.waitForRejudge(batch.id, { signal })).state, "done");
  assert.equal((await relay.submission(id)).verdict, "accepted");
  assert.equal((await relay.rejudgeBatch(version.id, outdated)).id, batch.id);
});

test("a comparison is previewed, reviewed and applied", { timeout: 120_000 }, async ({ signal }) => {
  const problem_id = "typescript-compared";
  await relay.uploadProblem(problem_id, [["14", "41"]]);
  const submit = (user_id: string) => relay.submit(`${problem_id}-${user_id}`, { ...program, problem_id, user_id });
  const ids = [(await submit("ann")).id, (await submit("bob")).id];
  await relay.waitForVerdicts(ids, { signal });
  await relay.uploadProblem(problem_id, [["14", "42"]]);
  const outdated = { problem_id, outdated: true };
  const preview = await relay.previewRejudge(outdated);
  assert.deepEqual([preview.count, preview.examples[0].problem_id], [2, problem_id]);
  const discarded = await relay.compareRejudge("typescript-discarded", outdated);
  assert.equal((await relay.cancelRejudge(discarded.id)).state, "cancelled");

  const { id } = await relay.compareRejudge(problem_id, outdated);
  assert.equal((await relay.waitForRejudge(id, { signal })).state, "compared");
  const changes = (await relay.rejudgeDifferences(id)).map(({ before, after }) => `${before} ${after}`);
  assert.deepEqual(changes, ["wrong_answer accepted", "wrong_answer accepted"]);
  await assert.rejects(relay.applyRejudge(id, { only: undefined }), /only must not be undefined/);
  await relay.applyRejudge(id, { except: [ids[0]] });
  assert.equal((await relay.waitForRejudge(id, { signal })).state, "done");
  const verdicts = (await relay.waitForVerdicts(ids)).map(({ verdict }) => verdict);
  assert.deepEqual(verdicts, ["wrong_answer", "accepted"]);
});

test("a problem is verified", async () => {
  for (const answer of ["42", "41"]) {
    const files = { "1.in": "14", "1.out": answer, "submissions/accepted/triple.py": program.source };
    await relay.uploadProblem("typescript-verified", files);
    const { passed, solutions } = await relay.verifyProblem("typescript-verified", { timeout_seconds: 120 });
    assert.deepEqual([passed, solutions.length], [answer === "42", 1]);
  }
});

test("a user is erased", async () => {
  const name = "typescript-erased";
  await relay.uploadProblem(name, [["14", "42"]]);
  const { id } = await relay.submit(name, { ...program, problem_id: name, user_id: name });
  await relay.waitForVerdict(id);
  await assert.rejects(relay.eraseUser(name, { course_id: undefined }), /course_id/);
  assert.equal((await relay.eraseUser(name, { dry_run: true })).submissions, 1);
  assert.partialDeepStrictEqual(await relay.eraseUser(name), { found: true, finished: true });
  await assert.rejects(relay.submission(id), { status: 404 });
});

test("a webhook is created", async () => {
  const url = `${process.env.RELAY}/healthz`;
  const { secret, event_types } = await relay.createWebhook("typescript", url, { event_types: ["Unused"] });
  assert.deepEqual([secret?.slice(0, 6), event_types], ["whsec_", ["Unused"]]);
  await assert.rejects(relay.createWebhook("typescript", url), { status: 409 });
});

test("a token is created in the caller's tenant", async () => {
  const { data } = await relay.api.POST("/v1/admin/tokens", { body: { name: "typescript", role: "viewer" } });
  assert.equal(data?.tenant, "default");
});

test("a run is cancelled", async () => {
  const source = "import time; time.sleep(99)";
  const run = await relay.startRun({ ...program, source, time_limit_ms: 10_000, user_id: "ann" });
  await relay.cancelRun(run.id);
  assert.equal((await relay.waitForRun(run)).failure?.cause, "cancelled");
});
