/** Metering through an edge, against a scripted edge and a scripted node. */

import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { AlreadyMeteredError, Client, type MeteredCall, UnsettledError } from "../src/index.js";
import { MeterReply, MeterRequest } from "../src/wire/farthing/edge/v1/meter.js";
import type { DeepPartial } from "../src/wire/farthing/v1/packed.js";
import { API_KEY, start, statusError } from "./node.js";

const terms = { debitAccount: "wallet", creditAccount: "revenue", estimate: "1" };
const DECIDED = { result: { status: "ok" } };
const HELD = { ...DECIDED, ticket: Buffer.from("ticket") };
const REFERRED = {};
const charge = (call: MeteredCall) => call.charge("0.5");

async function connect(t: TestContext, ...replies: (DeepPartial<MeterReply> | Error)[]) {
  const edge = await start(t);
  const requests = edge.serve("edge.v1.Meter/Transact", MeterReply, ...replies);
  const node = await start(t, undefined, { meteringEdge: edge.address });
  const batches = node.serveTransactions({ results: [DECIDED.result] });
  const sent = () => requests.map((bytes) => MeterRequest.decode(bytes));
  const steps = () => sent().map(({ transaction, ticket }) => `${transaction?.key} ${Buffer.from(ticket)}`.trim());
  return { client: node.client, edge, node, sent, steps, booked: () => batches.flatMap((batch) => batch.transactions) };
}

for (const background of [false, true]) {
  test(`a call that the edge decides needs no node (background: ${background})`, async (t) => {
    const { client, node, steps } = await connect(t, HELD, DECIDED, HELD, DECIDED);
    const { settlement } = await client.meter({ ...terms, key: "a", background }, charge);
    assert.equal(settlement?.ok, background ? undefined : true);
    await client.flush();
    const failing = client.meter({ ...terms, key: "b", background }, () => Promise.reject(new RangeError()));
    await assert.rejects(failing, RangeError);
    await client.flush();
    await client.settleCall({ key: "c", cost: "1" });
    await client.voidCall("d");
    client.close();
    assert.deepEqual(steps(), ["a", "a:cost ticket", "b", "b:void ticket", "c:cost", "d:void"]);
    assert.deepEqual(node.headers, []);
  });

  test(`the edge can leave any step to the ledger (background: ${background})`, async (t) => {
    const { client, sent, steps, booked } = await connect(t, REFERRED, HELD, REFERRED);
    for (const key of ["a", "b"]) {
      await client.meter({ ...terms, key, background }, charge);
      await client.flush();
    }
    await client.voidCall("c");
    assert.deepEqual(steps(), ["a", "b", "b:cost ticket", "c:void"]);
    const keys = booked().map(({ key }) => key);
    assert.deepEqual(keys, ["a", "a:cost", "b:cost", "c:void"]);
    assert.deepEqual(booked()[0], sent()[0]?.transaction);
  });
}

test("a conflict has the edge's payment", async (t) => {
  const result = { status: "key_conflict" };
  const { client, node } = await connect(t, { result, payment: { status: "paid" } }, { result });
  for (const status of ["paid", undefined]) {
    await assert.rejects(
      client.meter({ ...terms, key: "a" }, () => assert.fail()),
      (error) => error instanceof AlreadyMeteredError && error.payment?.status === status,
    );
  }
  assert.deepEqual(node.headers, []);
});

test("a refusal is certain only without a lost response", async (t) => {
  const refused = { result: { status: "refused", refusal: { reason: "PERMISSION_DENIED" } } };
  const declined = { result: { status: "exceeds_credits" } };
  const lost = statusError("OUTCOME_UNKNOWN");
  const { client, node, sent } = await connect(t, refused, lost, refused, lost, declined);
  for (const kind of ["refused", "unknown_outcome", "declined"]) {
    await assert.rejects(client.meter({ ...terms, key: "a" }, charge), { kind });
  }
  assert.deepEqual(sent()[1], sent()[2]);
  assert.deepEqual(node.headers, []);
});

test("an unreachable edge is an unknown outcome", async (t) => {
  const { client, edge, node } = await connect(t);
  edge.stop();
  const options = { deadlineMs: 300 };
  const metered = client.meter({ ...terms, key: "a" }, () => assert.fail(), options);
  await assert.rejects(metered, { kind: "unknown_outcome", references: ["a"] });
  await assert.rejects(
    client.settleCall({ key: "a", cost: "1" }, options),
    (error) => error instanceof UnsettledError && error.cause.kind === "unknown_outcome",
  );
  assert.deepEqual(node.headers, []);
});

test("an API key or a malformed address is invalid", async (t) => {
  const { address } = await start(t);
  for (const options of [{ meteringEdge: address, apiKey: API_KEY }, { meteringEdge: "" }]) {
    assert.throws(() => new Client({ endpoints: address, ...options }), { kind: "invalid", message: /meteringEdge/ });
  }
});
