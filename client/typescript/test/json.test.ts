import assert from "node:assert/strict";
import { test } from "node:test";
import { ALL, jsonReplacer, Payment, parseId } from "../src/index.js";
import { packTransfers } from "../src/ledger/packed.js";
import { Answer, AuthoriseReply } from "../src/wire/farthing/edge/v1/edge.js";
import { PayReply } from "../src/wire/farthing/edge/v1/risk.js";
import * as billing from "../src/wire/farthing/v1/billing.js";
import { DecodedEventPage } from "../src/wire/farthing/v1/decoded.js";
import { CreateLedgersReply } from "../src/wire/farthing/v1/ledgers.js";
import { PayoutPage, StatementPage } from "../src/wire/farthing/v1/lifecycle.js";
import { LookupReply } from "../src/wire/farthing/v1/packed.js";
import * as queries from "../src/wire/farthing/v1/queries.js";
import { StreamResults } from "../src/wire/farthing/v1/streams.js";
import { GetWalletReply } from "../src/wire/farthing/v1/wallets.js";
import { start } from "./node.js";

const item = { id: 10n ** 31n, units: ALL };

test("every kind of result serialises", async (t) => {
  const { client, address, serve, serveTransactions } = await start(t, () => [{}, { status: 1 }]);
  const transfer = { transfer: { amount: "1" }, hold: {} };
  const packed = packTransfers([item]).bytes;
  const accepted = { answer: Answer.ACCEPTED };
  serveTransactions({
    results: [{ status: "exceeds_credits", exceededLimit: {} }],
  });
  serve("v1.Billing/OpenAccounts", billing.AccountResults, { results: [{ status: "ok", account: { account: {} } }] });
  serve("v1.Billing/ListTotals", billing.TotalsPage, { rows: [{ totals: {} }] });
  serve("v1.Billing/PollEvents", billing.EventPage, { events: [{ transferCreated: transfer }] });
  serve("v1.DecodedEvents/PollDecodedEvents", DecodedEventPage, { events: [{ json: "{}" }] });
  serve("v1.Ledgers/CreateLedgers", CreateLedgersReply, { results: [{}] });
  serve("v1.Lifecycle/ListPayouts", PayoutPage, { payouts: [{}] });
  serve("v1.Lifecycle/ListStatement", StatementPage, { rows: [{ balances: {}, transfer }], summary: {} });
  serve("v1.Packed/Lookup", LookupReply, { found: Uint8Array.of(1), records: packed });
  serve("v1.Queries/BalanceAt", queries.BalanceAtReply, { balances: {}, scale: {} });
  serve("v1.Queries/SumTransfers", queries.SumTransfersReply, { rows: [{}] });
  serve("v1.Streams/ChangeStreams", StreamResults, {
    results: [{ status: "ok", stream: { id: "s" }, exceededLimit: {} }],
  });
  serve("v1.Wallets/GetWallet", GetWalletReply, { wallet: { grants: [{}], limits: [{}] } });
  serve("edge.v1.Edge/Authorise", AuthoriseReply, { decisions: [accepted] });
  serve("edge.v1.Payments/Pay", PayReply, { decision: accepted, transfer: packed });
  const results = await Promise.all([
    client.createTransfers([item, item]),
    client.transact({ key: "k", legs: [] }).catch((error) => ({ ...error })),
    client.openAccounts([{ ledger: 1 }]),
    client.totals(),
    client.events().next(),
    client.decodedEvents().next(),
    client.createLedgers([{ number: 1, currency: "USD", scale: 2 }]),
    client.listPayouts().page(),
    client.listStatement({ account: "a" }).page(),
    client.lookupAccounts([1n]),
    client.lookupTransfers([1n]),
    client.balanceAt(1n),
    client.sumTransfers({ account: 1n }).page(),
    client.changeStream({ key: "k", action: "close", streamId: 1n }),
    client.getWallet("a"),
    client.edge(address).pay(new Payment(item)),
    client.edge(address).payKeyed({ key: "k", debitAccount: "a", creditAccount: "b", amount: "1" }),
  ]);
  for (const result of results) {
    const copy = structuredClone(result);
    assert.deepEqual(result, copy);
    assert.throws(() => JSON.stringify(copy), /BigInt/);
    assert.equal(JSON.stringify(result), JSON.stringify(copy, jsonReplacer));
  }
});

test("JSON keeps every digit, as an application's own replacer did", () => {
  const { id, units } = JSON.parse(JSON.stringify(new Payment(item))).transfer;
  assert.deepEqual([id, units], [`${item.id}`, `${ALL}`]);
  assert.throws(() => parseId(`${ALL}`), /BigInt.*formatId/);
});
