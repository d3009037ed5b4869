import assert from "node:assert/strict";
import { test } from "node:test";
import { transactions } from "../src/billing/requests.js";
import { formatId, type TransactionInput } from "../src/index.js";
import { LegKind } from "../src/wire/farthing/v1/billing.js";
import { FindTransactionsRequest, FoundPayments } from "../src/wire/farthing/v1/books.js";
import { start } from "./node.js";

const sent = (leg: TransactionInput["legs"][number] | object) =>
  transactions([{ key: "k", legs: [leg] }], "transactions")[0]?.legs[0];

test("a settlement is sent as a capture with a flag, and needs its cost", () => {
  const settlement = sent({ kind: "settle", originalKey: "hold", amount: "2" });
  assert.deepEqual([settlement?.kind, settlement?.settle, settlement?.amount], [LegKind.CAPTURE, true, "2"]);
  assert.deepEqual(sent({ kind: "capture", settle: true, originalKey: "hold", amount: "2" }), settlement);
  for (const amount of [undefined, "all"]) {
    assert.throws(() => sent({ kind: "settle", originalKey: "hold", amount }), { kind: "invalid" });
  }
});

test("a share has exactly one size, as a decimal string", () => {
  for (const size of [{}, { percent: "70", amount: "1" }, { percent: 70 }, { percent: "70%" }, { amount: 1 }]) {
    assert.throws(() => sent({ shares: [{ account: "provider", ...size }] }), { kind: "invalid" });
  }
});

test("a decline's error has its cause", async (t) => {
  const { client, serveTransactions } = await start(t);
  serveTransactions({
    results: [{ status: "exceeds_credits", cause: "limit" }],
  });
  const legs = [{ debitAccount: "a", creditAccount: "b", amount: "1" }];
  await assert.rejects(client.transact({ key: "k", legs }), { reason: "exceeds_credits", cause: "limit" });
});

test("a lookup returns one payment or none, and names the ids of several", async (t) => {
  const { client, serve } = await start(t);
  const one = { payments: [{ id: "a", timeline: [{ timestamp: 7n }] }] };
  const several = { payments: [{ id: "a" }, { id: "b" }] };
  const requests = serve("v1.Books/FindPayments", FoundPayments, one, {}, several);
  assert.match(JSON.stringify(await client.getPayment(1n)), /"timestamp":"7"/);
  assert.equal(await client.getPayment({ key: "k", client: "shop" }), undefined);
  await assert.rejects(client.getPayment({ key: "k" }), { kind: "invalid", message: /several payments.*a, b/ });
  assert.deepEqual(
    requests.map((bytes) => FindTransactionsRequest.decode(bytes)).map((sent) => [sent.id, sent.key, sent.client]),
    [
      [formatId(1n), "", ""],
      ["", "k", "shop"],
      ["", "k", ""],
    ],
  );
});
