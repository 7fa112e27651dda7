// The disposable installation of the TypeScript package.
import assert from "node:assert/strict";
import { test } from "node:test";
import { Relay, startInstallation } from "judge-relay";

test("an installation judges for separate tenants until it's stopped", async () => {
  const installation = await startInstallation();
  const [tenant, other] = [await installation.newTenant(), await installation.newTenant()];
  await new Relay(tenant.url, tenant.adminToken).uploadProblem("triple", [["14", "42"]]);
  const site = new Relay(tenant.url, tenant.clientToken);
  const program = { problem_id: "triple", user_id: "ann", language: "python", source: "print(42)" };
  const { id } = await site.submit("ann-1", program);
  assert.equal((await site.waitForVerdict(id)).verdict, "accepted");
  await assert.rejects(new Relay(other.url, other.adminToken).submission(id), { status: 404 });

  await installation.stop();
  await assert.rejects(fetch(`${installation.url}/healthz`));
});

test("a failed start says why", async () => {
  await assert.rejects(startInstallation("./missing"), /PATH/);
  await assert.rejects(startInstallation("false"), /exited with 1 before it was ready/);
});
