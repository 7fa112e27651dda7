// The TypeScript package against a running service. test_packages.py runs its example.
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import { Relay, verifyWebhook, WebhookVerificationError } from "judge-relay";
import { Webhook } from "standardwebhooks";

const relay = new Relay(process.env.RELAY ?? "", process.env.TOKEN ?? "");
const body = JSON.parse(readFileSync("../../docs/examples/submission.json", "utf8"));

test("an unprocessed event comes again", { timeout: 120_000 }, async ({ signal }) => {
  const cursors = [""];
  const { id } = await relay.submit("typescript-package", body);
  for (const details of [false, true]) {
    for await (const event of relay.events(cursors.at(-1), (next) => cursors.push(next), { details, signal })) {
      if (event.aggregate_id !== id) continue;
      assert.equal("details" in event, details);
      assert.deepEqual((await relay.details(event)).cases, (await relay.submission(id, { wait: 30 })).cases);
      break;
    }
  }
  assert.match(await (await fetch(process.env.RELAY + (await relay.liveUrl(id)).url)).text(), /"accepted"/);
});

test("a refusal, a bad argument and an abort are not repeated", { timeout: 50_000 }, async () => {
  const message = /^judge-relay answered 422: query after must [^{]+$/;
  await assert.rejects(relay.events("nonsense", assert.fail).next(), { status: 422, message });
  await assert.rejects(relay.submit("键", body), TypeError);
  const stop = new AbortController();
  const next = relay.events("now", assert.fail, { signal: stop.signal }).next();
  stop.abort();
  await assert.rejects(next, { name: "AbortError" });
});

test("only authentic and recent webhooks pass", () => {
  const [secret, text] = [`whsec_${"A".repeat(32)}`, '{"id": "判"}'];
  const headers = (at = new Date()) => ({
    "Webhook-Id": "1",
    "Webhook-Timestamp": String(Math.floor(at.getTime() / 1000)),
    "Webhook-Signature": `v1,b2xk ${new Webhook(secret).sign("1", at, text)}`,
  });
  assert.equal(verifyWebhook(secret, Buffer.from(text), headers()).id, "判");
  assert.equal(verifyWebhook(secret, text, new Headers(headers())).id, "判");
  assert.throws(() => verifyWebhook(secret, `${text} `, headers()), WebhookVerificationError);
  assert.throws(() => verifyWebhook(secret, text, headers(new Date(1e12))), WebhookVerificationError);
  assert.throws(() => verifyWebhook(secret, text, {}), WebhookVerificationError);
});
