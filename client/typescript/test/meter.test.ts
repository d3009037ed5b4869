/** What the conformance suite cannot script: the queue, late charges and failing handlers. */

import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { setImmediate as tick } from "node:timers/promises";
import { type ClientOptions, FarthingError, type MeteredCall } from "../src/index.js";
import { Meter, type Step } from "../src/meter.js";
import { start } from "./node.js";

const terms = { key: "call", debitAccount: "wallet", creditAccount: "revenue", estimate: "1" };
const OK = { results: [{ status: "ok", transferIds: ["id"] }] };
const REFUSED = { results: [{ status: "refused", refusal: { reason: "PERMISSION_DENIED" } }] };

async function connect(t: TestContext, second: object = OK, options: Partial<ClientOptions> = {}) {
  const { client, serveTransactions } = await start(t, undefined, options);
  const requests = serveTransactions(OK, second);
  return { client, sent: () => requests.flatMap(({ transactions }) => transactions) };
}

test("only the hold has a nonce, and a charge after the end is refused", async (t) => {
  const { client, sent } = await connect(t);
  const { value: call } = await client.meter(terms, (call) => {
    call.charge("0.5", { tokens: 7 });
    for (const tokens of [-1, 0.5, 2 ** 53]) assert.throws(() => call.charge("9", { tokens }), { kind: "invalid" });
    return call;
  });
  assert.throws(() => call.charge("9"), { message: /has ended/ });
  assert.deepEqual(
    sent().map(({ key, nonce, legs }) => [key, nonce > 0n, legs[0]?.amount]),
    [
      ["call", true, "1"],
      ["call:cost", false, "0.5"],
    ],
  );
  const withNonce = { key: "k", legs: [], nonce: 1n };
  await assert.rejects(client.transact(withNonce), { message: /unknown field "nonce"/ });
});

test("terms that cannot be settled hold nothing", async (t) => {
  const { client, sent } = await connect(t);
  for (const bad of [{ key: "é".repeat(126) }, { shares: [{ account: "a", percent: "101" }] }, { spender: "a" }]) {
    await assert.rejects(
      client.meter({ ...terms, ...bad }, () => assert.fail()),
      { kind: "invalid" },
    );
  }
  assert.deepEqual(sent(), []);
});

test("an expired key is refused even after an unknown outcome, and runs no work", async (t) => {
  const { client, serveTransactions } = await start(t);
  serveTransactions(
    { refusal: { reason: "OUTCOME_UNKNOWN" } },
    { results: [{ status: "refused", refusal: { reason: "KEY_EXPIRED" } }] },
  );
  const metered = client.meter(terms, () => assert.fail());
  await assert.rejects(metered, { kind: "refused", reason: "KEY_EXPIRED" });
});

test("work that returns early on its signal is voided", async (t) => {
  const { client, sent } = await connect(t);
  const controller = new AbortController();
  const metered = client.meter(terms, () => controller.abort(), { signal: controller.signal });
  await assert.rejects(metered, { kind: "cancelled" });
  assert.equal(sent()[1]?.key, "call:void");
});

test("a settlement is kept for flush if both the work and the handler fail", async (t) => {
  const logged = t.mock.method(console, "error", () => {});
  const { client } = await connect(t, REFUSED, { onUnsettled: () => Promise.reject(new Error("no database")) });
  const work = (call: MeteredCall) => {
    call.charge("0.5");
    throw new RangeError("the model failed");
  };
  await assert.rejects(client.meter(terms, work), RangeError);
  await assert.rejects(client.flush(), {
    kind: "unsettled",
    call: { key: "call", cost: "0.5", shares: [], quantities: {} },
  });
  await client.flush();
  assert.equal(logged.mock.callCount(), 2);
});

test("a full queue makes callers wait, and flush covers them", async () => {
  let fail = () => {};
  const outage = new Promise<never>((_, reject) => {
    fail = () => reject(new FarthingError("not_reachable", "no leader"));
  });
  const send = async ({ key }: { key: string }) =>
    key.endsWith(":cost") ? outage : ({ result: { ok: true } } as Step);
  let [returned, handled] = [0, 0];
  const meter = new Meter({ send, ownPayment: assert.fail }, () => handled++);
  for (let number = 0; number < 1030; number++) {
    const call = { ...terms, key: `${number}`, background: true };
    void meter.run(call, ({ charge }) => charge("1"), {}).then(() => returned++);
  }
  await tick();
  assert.equal(returned, 1024);
  fail();
  await meter.flush();
  assert.deepEqual([returned, handled], [1030, 1030]);
});
