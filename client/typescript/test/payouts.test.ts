import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { text } from "node:stream/consumers";
import { type TestContext, test } from "node:test";
import { inspect } from "node:util";
import { Client, DeclinedError, KeyConflictError, Payouts } from "../src/index.js";
import { API_KEY, PATIENCE_MS } from "./node.js";

const party = { name: "Shop", account: "1" };
const order = { key: "k", debitAccount: "a", amount: "1", currency: "EUR", payer: party, payee: party };
const payout = { id: "1", status: "ready", amount: "1.00" };

/** A gateway that gives each response in turn. Status 0 drops the connection. */
async function start(t: TestContext, ...responses: [status: number, body?: object][]) {
  const requests: { url?: string; key: unknown; body: string }[] = [];
  const server = createServer(async (request, response) => {
    requests.push({ url: request.url, key: request.headers["idempotency-key"], body: await text(request) });
    const [status, body] = responses.shift() ?? [400];
    if (status === 0) response.destroy();
    else response.writeHead(status, { location: "/moved" }).end(JSON.stringify(body));
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  const gateway = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const payouts = new Payouts({ gateway, apiKey: API_KEY, deadlineMs: PATIENCE_MS });
  t.after(() => {
    payouts.close();
    server.close();
  });
  return { payouts, requests, gateway };
}

test("lost, malformed and failed responses are retried with the same key and body", async (t) => {
  const { payouts, requests } = await start(
    t,
    [0],
    [201, {}],
    [429],
    [502],
    [201, { ...payout, payee_name: "Shop", rail: null }],
  );
  const created = await payouts.create({ ...order, deadlineS: 5 });
  assert.deepEqual(created, { ...payout, payeeName: "Shop" });
  const body = JSON.stringify({
    debit_account: "a",
    amount: "1",
    currency: "EUR",
    payer: party,
    payee: party,
    deadline_s: 5,
  });
  assert.deepEqual(requests, Array(5).fill({ url: "/v1/payouts", key: "k", body }));
});

test("only a payout or a decline ends doubt", async (t) => {
  const { payouts } = await start(
    t,
    [401],
    [0],
    [401],
    [504],
    [409, { code: "exceeds_credits" }],
    [409, { code: "key_conflict" }],
  );
  for (const error of [
    { kind: "refused" },
    { kind: "unknown_outcome", references: ["k"] },
    DeclinedError,
    KeyConflictError,
  ]) {
    await assert.rejects(payouts.create(order), error);
  }
});

test("a declined payout has the gateway's cause", async (t) => {
  const { payouts } = await start(t, [409, { code: "exceeds_credits", cause: "funds" }]);
  await assert.rejects(payouts.create(order), { reason: "exceeds_credits", cause: "funds" });
});

test("a redirect or a proxy's 404 is no result", async (t) => {
  const { payouts } = await start(t, [307], [404], [404, { code: "not_found" }]);
  await assert.rejects(payouts.get(1n), /redirect/);
  await assert.rejects(payouts.get(1n), { kind: "refused" });
  assert.equal(await payouts.get(1n), undefined);
});

test("bad input is not sent, and filters stay text", async (t) => {
  const { payouts, requests, gateway } = await start(t, [200, { data: [], next_cursor: null }]);
  for (const change of [{ key: "k " }, { key: "a\r\nb" }, { amount: 1 }, { deadline: 5 }]) {
    await assert.rejects(payouts.create({ ...order, ...change } as never), { kind: "invalid" });
  }
  await assert.rejects(payouts.cancel(".."), { kind: "invalid" });
  for (const url of [gateway.replace("http", "ftp"), gateway.replace("//", "//user:secret@"), `${gateway}?a`]) {
    assert.throws(() => new Payouts({ gateway: url, apiKey: API_KEY }), { kind: "invalid" });
  }
  await payouts.list({ account: "a+b&c" }).toArray();
  assert.deepEqual(
    requests.map(({ url }) => url),
    ["/v1/payouts?order=asc&account=a%2Bb%26c"],
  );
  assert.doesNotMatch(inspect(payouts, { depth: null }), /fk_/);
});

test("an API key needs TLS unless the host is known to be loopback", async (t) => {
  // This is still the test's own server, in a spelling that the check does not accept.
  const address = `[::ffff:127.0.0.1]:${new URL((await start(t)).gateway).port}`;
  assert.throws(() => new Payouts({ gateway: `http://${address}`, apiKey: API_KEY }), /https/);
  assert.throws(() => new Client({ endpoints: address, apiKey: API_KEY }), /needs TLS/);
});

test("a list passes a currency to the gateway, but never digits or empty text", async (t) => {
  const { payouts, requests } = await start(t, [200, { data: [] }]);
  await payouts.list({ ledger: "USD" }).page();
  assert.equal(requests[0]?.url, "/v1/payouts?order=asc&ledger=USD");
  for (const ledger of ["", "840"]) assert.throws(() => payouts.list({ ledger }), { kind: "invalid" });
});
