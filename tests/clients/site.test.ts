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
