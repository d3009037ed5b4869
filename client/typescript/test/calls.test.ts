import assert from "node:assert/strict";
import { test } from "node:test";
import { formatId, Payment, type TransferFlag } from "../src/index.js";
import { Answer, AuthoriseReply } from "../src/wire/farthing/edge/v1/edge.js";
import { AccountPage, EventPage, PollEventsRequest } from "../src/wire/farthing/v1/billing.js";
import { Comparison } from "../src/wire/farthing/v1/common.js";
import { LookupReply } from "../src/wire/farthing/v1/packed.js";
import { LookupRecordsReply } from "../src/wire/farthing/v1/records.js";
import { CreateTransferStatus as Status } from "../src/wire/farthing/v1/transfers.js";
import { start, statusError } from "./node.js";

const item = (id: bigint, ...flags: TransferFlag[]) => ({ id, units: 1n, flags });
const UNKNOWN = { kind: "unknown_outcome" };

test("concurrent calls share a request, except open chains and imports", async (t) => {
  const { client, submitted } = await start(t, (ids) =>
    ids.map((id) => ({ status: id === 2n ? Status.EXCEEDS_CREDITS : 0 })),
  );
  const items = [item(1n), item(2n), item(3n, "linked"), item(4n), item(5n, "imported"), item(6n)];
  const results = await Promise.all(items.map((one) => client.createTransfers([one])));
  assert.deepEqual(submitted, [[1n, 2n], [3n], [4n], [5n], [6n]]);
  assert.deepEqual(
    results.flat().map(({ ok }) => ok),
    [true, false, true, true, true, true],
  );
});

test("a call is never split", async (t) => {
  const { client, submitted } = await start(t);
  await Promise.all([8188, 2].map((count) => client.createTransfers(Array(count).fill(item(1n)))));
  await assert.rejects(client.createTransfers(Array(8190).fill(item(1n))), { kind: "invalid" });
  assert.deepEqual(
    submitted.map((ids) => ids.length),
    [8188, 2],
  );
});

test("a refusal reaches only the caller that caused it", async (t) => {
  const { client } = await start(t, (ids) => (ids.includes(2n) ? "PERMISSION_DENIED" : [{}]));
  const allowed = client.createTransfers([item(1n)]);
  await assert.rejects(client.createTransfers([item(2n)]), { kind: "refused", reason: "PERMISSION_DENIED" });
  assert.equal((await allowed)[0]?.ok, true);
});

test("doubt outlasts a later refusal", async (t) => {
  for (const first of ["OUTCOME_UNKNOWN", "A_FUTURE_REASON", [], statusError("SHUTTING_DOWN")]) {
    const { client } = await start(t, (_, attempt) => (attempt === 1 ? first : "PERMISSION_DENIED"));
    await assert.rejects(client.createTransfers([item(1n)]), { ...UNKNOWN, references: [formatId(1n)] });
  }
});

test("a retry ignores changes to the caller's objects", async (t) => {
  const { client, submitted } = await start(t, (_, attempt) => (attempt === 1 ? "OVERLOADED" : [{}]));
  const transfer = item(1n);
  const call = client.createTransfers([transfer]);
  transfer.id = 2n;
  await call;
  assert.deepEqual(submitted, [[1n], [1n]]);
});

test("a resent chain is created only if this call applied it", async (t) => {
  const resend = async (comparison: Comparison, ageMs: number) => {
    const rows = [Status.EXISTS, Status.LINKED_EVENT_FAILED].map((status) => ({ status, comparison, ageMs }));
    const { client } = await start(t, (_, attempt) => (attempt === 1 ? "OUTCOME_UNKNOWN" : rows));
    const [, last] = await client.createTransfers([item(1n, "linked"), item(2n)]);
    return [last?.ok, last?.status, last?.difference ?? last?.timestamp];
  };
  assert.deepEqual(await resend(Comparison.ALREADY_APPLIED, 1), [true, "created", 101n]);
  assert.deepEqual(await resend(Comparison.ALREADY_APPLIED, 3_600_000), [true, "linked_event_failed", 100n]);
  assert.deepEqual(await resend(Comparison.DIFFERENT_AMOUNT, 0), [false, "linked_event_failed", "amount"]);
  await assert.rejects(resend(Comparison.UNSPECIFIED, 0), UNKNOWN);
});

test("cancelled, expired and excess calls are not sent and free the queue", async (t) => {
  const { client, submitted } = await start(t, undefined, { queueBytes: 500 });
  await client.createTransfers([item(1n)]);
  const controller = new AbortController();
  const queued = client.createTransfers([item(2n)], { signal: controller.signal });
  await assert.rejects(client.createTransfers([item(3n)]), { kind: "overloaded" });
  controller.abort();
  await assert.rejects(queued, { kind: "cancelled" });
  await assert.rejects(client.createTransfers([item(4n)], { deadlineMs: 0 }), { kind: "deadline" });
  await client.createTransfers([item(5n)]);
  assert.deepEqual(submitted, [[1n], [5n]]);
});

test("closing leaves a write in flight unknown", async (t) => {
  const { client } = await start(t, (): undefined => void client.close());
  await assert.rejects(client.createTransfers([item(1n)]), UNKNOWN);
  await assert.rejects(client.createTransfers([item(1n)]), { kind: "closed" });
});

test("a wrong cluster and a missing certificate have their own errors", async (t) => {
  for (const [kind, options] of Object.entries({
    cluster_mismatch: { clusterId: 2n },
    identity: { identity: "test" },
  })) {
    const { client } = await start(t, undefined, options);
    await assert.rejects(client.createTransfers([item(1n)]), { kind });
  }
});

test("transact tells declines, conflicts, refusals and refused retries apart", async (t) => {
  const { client, serveTransactions } = await start(t);
  const refusal = { results: [{ status: "refused", refusal: { reason: "PERMISSION_DENIED" } }] };
  serveTransactions(
    { results: [{ status: "exceeds_credits" }] },
    { results: [{ status: "key_conflict" }] },
    refusal,
    { refusal: { reason: "OUTCOME_UNKNOWN" } },
    refusal,
  );
  for (const error of [
    { kind: "declined", reason: "exceeds_credits" },
    { kind: "key_conflict" },
    { kind: "refused" },
    { ...UNKNOWN, references: ["k"] },
  ]) {
    await assert.rejects(client.transact({ key: "k", legs: [{ kind: "void", originalId: 1n }] }), error);
  }
});

test("iteration passes empty pages and keeps any metadata key", async (t) => {
  const { client, serve } = await start(t);
  const metadata = new Map([["__proto__", "text"]]);
  serve("v1.Billing/ListAccounts", AccountPage, { nextPageToken: "next" }, { accounts: [{ account: {}, metadata }] });
  const accounts = await client.listAccounts().toArray();
  assert.deepEqual(
    accounts.map((account) => Object.entries(account.metadata)),
    [[...metadata]],
  );
});

test("the event cursor survives a failover and never moves back", async (t) => {
  const { client, serve } = await start(t);
  const polls = serve(
    "v1.Billing/PollEvents",
    EventPage,
    { lastSequence: 7n },
    statusError("SHUTTING_DOWN"),
    { lastSequence: 3n },
    { events: [{ sequence: 8n }] },
  );
  assert.equal((await client.events({ after: 5n }).next()).value.sequence, 8n);
  assert.deepEqual(
    polls.map((poll) => PollEventsRequest.decode(poll).afterSequence),
    [5n, 7n, 7n, 7n],
  );
});

test("a ledger decline is not final for a payment that the edge may hold", async (t) => {
  const { client, address, serve, submitted } = await start(t, () => [{ status: Status.EXCEEDS_CREDITS }]);
  serve(
    "edge.v1.Edge/Authorise",
    AuthoriseReply,
    { decisions: [{ answer: Answer.UNSPECIFIED }] },
    statusError("OVERLOADED"),
  );
  serve("v1.Records/LookupRecords", LookupRecordsReply, { records: [{}] });
  const edge = client.edge(address);
  const payment = new Payment(item(1n));
  await assert.rejects(edge.pay(payment), UNKNOWN);
  assert.deepEqual(submitted, []);
  await assert.rejects(edge.pay(payment), UNKNOWN);
  assert.deepEqual(await edge.pay(new Payment(item(2n))), { ok: false, via: "ledger", status: "exceeds_credits" });
});

test("a token that expires after a lost response does not prove a refusal", async (t) => {
  const { client, address, serve } = await start(t);
  serve("edge.v1.Edge/Authorise", AuthoriseReply, statusError("OUTCOME_UNKNOWN"), {
    decisions: [{ answer: Answer.NOT_PERMITTED }],
  });
  await assert.rejects(client.edge(address).pay(new Payment(item(1n))), UNKNOWN);
  assert.equal((await client.edge(address).pay(new Payment(item(2n)))).status, "not_permitted");
});

const decisions = (...answers: Answer[]) => answers.map((answer) => ({ decisions: [{ answer }] }));

test("only the edge that lost a response can end the doubt", async (t) => {
  const { client, address, serve } = await start(t, () => [{ status: Status.EXCEEDS_CREDITS }]);
  const other = await start(t);
  serve("edge.v1.Edge/Authorise", AuthoriseReply, ...decisions(Answer.UNSPECIFIED, Answer.EXHAUSTED));
  other.serve("edge.v1.Edge/Authorise", AuthoriseReply, ...decisions(Answer.NO_ALLOWANCE));
  const payment = new Payment(item(1n));
  await assert.rejects(client.edge(address).pay(payment), UNKNOWN);
  await assert.rejects(client.edge(other.address).pay(payment), UNKNOWN);
  assert.equal((await client.edge(address).pay(payment)).status, "exceeds_credits");
});

test("an edge's refusal is not final while a lost fallback can still apply", async (t) => {
  const { client, address, serve } = await start(t, (_, attempt) => (attempt === 1 ? "INTERNAL" : [{}]));
  serve("edge.v1.Edge/Authorise", AuthoriseReply, ...decisions(Answer.EXHAUSTED, Answer.TOO_RISKY));
  serve("v1.Packed/Lookup", LookupReply, { found: new Uint8Array(2) });
  const payment = new Payment(item(1n));
  await assert.rejects(client.edge(address).pay(payment), UNKNOWN);
  assert.deepEqual(await client.edge(address).pay(payment), { ok: true, via: "ledger", status: "created" });
});

test("no concurrent or later call reports an accepted payment as declined", async (t) => {
  const { client, address, serve } = await start(t, () => [{ status: Status.EXCEEDS_CREDITS }]);
  const receipt = { sequence: 9n, verdict: Buffer.alloc(32, 1) };
  const exhausted = decisions(Answer.EXHAUSTED);
  const accepted = { decisions: [{ answer: Answer.ACCEPTED, ...receipt }] };
  serve("edge.v1.Edge/Authorise", AuthoriseReply, ...exhausted, accepted, ...exhausted);
  const payment = new Payment(item(1n));
  const pay = () =>
    client
      .edge(address)
      .pay(payment)
      .catch(({ kind }) => kind);
  const expected = [UNKNOWN.kind, { ok: true, via: "edge", status: "accepted", ...receipt }];
  assert.deepEqual(new Set(await Promise.all([pay(), pay()])), new Set(expected));
  assert.equal(await pay(), UNKNOWN.kind);
});
