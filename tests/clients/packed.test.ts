// The TypeScript package as `npm pack` makes it. `packages` compiles this file as CommonJS and as an ES module.
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import { runInNewContext } from "node:vm";
import { isEvent, Relay } from "judge-relay";

const url = process.env.RELAY ?? "";
const relay = new Relay(url, process.env.TOKEN ?? "");
const body = JSON.parse(readFileSync("../../docs/examples/submission.json", "utf8"));
const key = `packed-${process.pid}`;
const submit = () => relay.submit(key, { ...body, external_id: key });

test("a payload has its type", { timeout: 120_000 }, async ({ signal }) => {
  const { id } = await submit();
  for await (const event of relay.events(null, () => {}, { signal })) {
    if (event.aggregate_id !== id || event.type === "OfTheSite" || isEvent(event, "SubmissionParked")) continue;
    assert.ok(isEvent(event, "SubmissionJudged"));
    // @ts-expect-error: a verdict is no number
    event.data.verdict satisfies number;
    assert.equal(event.data.verdict.toUpperCase(), "ACCEPTED");
    break;
  }
});

test("external_id is one id or a list", async () => {
  const { id } = await submit();
  for (const external_id of [key, ["other", key]]) {
    const { data } = await relay.api.GET("/v1/submissions", { params: { query: { external_id } } });
    assert.equal(data?.items[0].id, id);
  }
});

test("a network error of another realm is repeated, as under Jest", async ({ mock }) => {
  const failure = runInNewContext('new TypeError("fetch failed", { cause: "reset" })');
  mock.method(globalThis, "fetch").mock.mockImplementationOnce(() => Promise.reject(failure));
  const onRetry = mock.fn();
  await new Relay(url, process.env.TOKEN ?? "", { onRetry }).languages();
  assert.equal(onRetry.mock.calls[0].arguments[0], failure);
});
