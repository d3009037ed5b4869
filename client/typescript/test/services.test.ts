import assert from "node:assert/strict";
import { test } from "node:test";
import { inspect } from "node:util";
import { Client, KeyConflictError } from "../src/index.js";
import { packTransfers } from "../src/ledger/packed.js";
import { isLoopback } from "../src/transport/credentials.js";
import { changes } from "../src/wallets/methods.js";
import { Answer } from "../src/wire/farthing/edge/v1/edge.js";
import { ObserveReply, PayReply } from "../src/wire/farthing/edge/v1/risk.js";
import { AccountPage, EventPage } from "../src/wire/farthing/v1/billing.js";
import { ImportTransfersReply } from "../src/wire/farthing/v1/imports.js";
import { API_KEY, start, statusError } from "./node.js";

const INVALID = { kind: "invalid" };
const transaction = { key: "k", legs: [] };
const payment = { key: "k", debitAccount: "a", creditAccount: "b", amount: "1" };
const transfer = packTransfers([{ id: 1n, units: 1n }]).bytes;

test("cancelled iterators drop what they have buffered", async (t) => {
  const { client, serve } = await start(t);
  serve("v1.Billing/PollEvents", EventPage, { events: [{}, {}] });
  serve("v1.Billing/ListAccounts", AccountPage, { accounts: [{ account: {} }, { account: {} }] });
  const controller = new AbortController();
  const options = { signal: controller.signal };
  const iterators = [client.events({}, options), client.listAccounts({}, options)[Symbol.asyncIterator]()];
  const closing = client.events();
  for (const iterator of [...iterators, closing]) await iterator.next();
  controller.abort();
  for (const iterator of iterators) await assert.rejects(iterator.next(), { kind: "cancelled" });
  client.close();
  await assert.rejects(closing.next(), { kind: "closed" });
});

test("return ends an iterator that is waiting for an event", async (t) => {
  const { client, serve } = await start(t);
  serve("v1.Billing/PollEvents", EventPage, {});
  const events: AsyncGenerator = client.events();
  const waiting = events.next();
  await events.return(undefined);
  assert.equal((await waiting).done, true);
});

test("a shared request carries a sampled trace, and later ones do not inherit it", async (t) => {
  const { client, serveTransactions, headers } = await start(t);
  const requests = serveTransactions(
    { results: Array(3).fill({ status: "ok" }) },
    { results: [{ status: "key_conflict" }] },
  );
  const traces = ["00", "01\n", "01"].map((flags) => `00-${"a".repeat(32)}-${"b".repeat(16)}-${flags}`);
  await Promise.all(traces.map((traceparent) => client.transact(transaction, { traceparent })));
  await assert.rejects(client.transact(transaction), KeyConflictError);
  assert.deepEqual(
    requests.map(({ traceparent }) => traceparent),
    [traces[2], ""],
  );
  assert.ok(headers.every(({ traceparent }) => traceparent === undefined));
});

test("secrets stay out of logs and errors", async (t) => {
  const pem = { ca: "secret", certificate: "secret", key: "-----BEGIN secret" };
  const { client, address } = await start(t, undefined, { apiKey: API_KEY, pem });
  const error = await client.identify().catch((caught) => caught);
  assert.equal(error.kind, "identity");
  assert.doesNotMatch(inspect([client, error], { depth: null }), /fk_|secret/);
  assert.throws(() => client.edge(address), INVALID);
  for (const options of [{ apiKey: "secret" }, { apiKey: "" }, { identity: pem.key }, { identity: "test", pem }]) {
    assert.throws(() => new Client({ endpoints: address, ...options }), { ...INVALID, message: /^(?!.*secret)/ });
  }
});

test("only loopback hosts count as loopback", () => {
  const local = ["localhost", "127.0.0.9", "[::1]"];
  assert.deepEqual([...local, "127.0.0.1.invalid", "localhost.invalid", ""].filter(isLoopback), local);
});

test("a wallet change has one action and exact amounts, and removes no limit by accident", () => {
  const alert = { below: "1" };
  for (const change of [
    {},
    { alert, revoke: 1n },
    { limit: { period: "day" } },
    { grant: { amount: 1250n } },
    { alert: { below: 1 } },
  ]) {
    assert.throws(() => changes([change], "changes"), INVALID);
  }
  const [change] = changes([{ limit: { amount: "unlimited", utcOffsetMinutes: -60 } }], "changes");
  assert.deepEqual([change?.limit?.amount, change?.limit?.utcOffsetMinutes], [undefined, -60]);
});

test("a refused fallback is unknown if an earlier one may have paid", async (t) => {
  const { client, address, serve } = await start(t);
  serve("v1.Imports/ImportTransfers", ImportTransfersReply, statusError("PERMISSION_DENIED"));
  const referred = { decision: { answer: Answer.EXHAUSTED }, transfer, fallBack: true };
  serve("edge.v1.Payments/Pay", PayReply, referred, { ...referred, replayed: true });
  await assert.rejects(client.edge(address).payKeyed(payment), { kind: "refused" });
  await assert.rejects(client.edge(address).payKeyed(payment), { kind: "unknown_outcome", references: ["k"] });
});

test("each edge decides its own keyed payments, and a conflict is marked", async (t) => {
  const { client } = await start(t);
  for (const [answer, ok] of [
    [Answer.ACCEPTED, true],
    [Answer.ID_TAKEN, false],
  ] as const) {
    const { address, serve } = await start(t);
    serve("edge.v1.Payments/Pay", PayReply, { decision: { answer }, transfer });
    const receipt = await client.edge(address).payKeyed(payment);
    assert.deepEqual([receipt.ok, receipt.keyConflict], [ok, !ok]);
  }
});

test("an observation is never resent", async (t) => {
  const { client, address, serve } = await start(t);
  const requests = serve("edge.v1.Payments/Observe", ObserveReply, statusError("OUTCOME_UNKNOWN"), {});
  await assert.rejects(client.edge(address).observe([{ transferId: 1n }]), {
    kind: "unknown_outcome",
    message: /twice/,
  });
  assert.equal(requests.length, 1);
});
