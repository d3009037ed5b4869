/** Account names and currencies, against a real node: `FARTHING_BIN`, or else the checkout's debug build. */

import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { resolve } from "node:path";
import { createInterface } from "node:readline";
import { after, type TestContext, test } from "node:test";
import type * as sdk from "../src/index.js";
import { Client, parseId } from "../src/index.js";
import { Connection } from "../src/transport/connection.js";
import { PATIENCE_MS } from "./node.js";

const { FARTHING_BIN, CARGO_TARGET_DIR } = process.env;
const binary = FARTHING_BIN || resolve("../..", CARGO_TARGET_DIR || "target", "debug/farthing");
const dev = spawn(binary, ["-o", "json", "dev", "--end-with-stdin"], { stdio: ["pipe", "pipe", "inherit"] });
const ready = await createInterface({ input: dev.stdout })[Symbol.asyncIterator]().next();
assert.ok(!ready.done, "farthing dev exited before it was ready");
const { endpoints, identity } = JSON.parse(ready.value);
const admin = new Client({ endpoints, identity, deadlineMs: PATIENCE_MS });
after(async () => {
  admin.close();
  dev.kill();
  await once(dev, "exit");
});

/** A new client, and a function that returns the methods called since its last use. */
function connect(t: TestContext) {
  const client = new Client({ endpoints, identity, deadlineMs: PATIENCE_MS });
  t.after(() => client.close());
  const names: (string | undefined)[] = [];
  const { unary, transact } = Connection.prototype;
  t.mock.method(Connection.prototype, "unary", function (this: Connection, ...call: Parameters<typeof unary>) {
    names.push(call[0].split("/").pop());
    return unary.apply(this, call);
  });
  t.mock.method(Connection.prototype, "transact", function (this: Connection, ...call: Parameters<typeof transact>) {
    names.push("CreateTransactionsStream");
    return transact.apply(this, call);
  });
  const sent = () => names.splice(0).filter((name) => name !== "Status");
  return { client, sent };
}

const register = (number: number, currency: string, client = admin) =>
  client.createLedgers([{ number, currency, scale: 6 }]);
const charge = (key: string, ledger: sdk.LedgerReference) => ({
  key,
  legs: [{ debitAccount: "bank:978", creditAccount: "shop:978", amount: "0.001", ledger }],
});

// Both ledgers have rows of every kind, so a dropped filter shows.
await register(840, "USD");
await register(978, "EUR");
for (const ledger of [840, 978]) {
  const [payer, payee] = [`bank:${ledger}`, `shop:${ledger}`];
  await admin.openAccounts([payer, payee].map((name) => ({ name, ledger })));
  await admin.transact({ key: payer, legs: [{ debitAccount: payer, creditAccount: payee, amount: "0.002" }] });
  const { streamId } = await admin.changeStream({ key: payee, action: "open", payer, payee, amount: "1", rate: "0.1" });
  await admin.changeStream({ key: `${payee}:close`, action: "close", streamId });
}

const byAccount = (client: Client, account: sdk.AccountReference) =>
  Promise.all([client.sumTransfers({ account }, { pageSize: 1 }).toArray(), client.balanceAt(account)]);

test("sums and past balances take a name, and an id needs no lookup", async (t) => {
  const { client, sent } = connect(t);
  const [account] = await client.getAccounts(["bank:978"]);
  assert.ok(account);
  sent();
  const expected = await byAccount(client, account.id);
  assert.ok(expected[0].length > 0 && expected[1]);
  assert.ok(!sent().includes("GetAccounts"));
  assert.deepEqual(await byAccount(client, "bank:978"), expected);
  assert.equal(sent().filter((name) => name === "GetAccounts").length, 2, "one lookup per query, not per page");
});

test("every field of a filter arrives", async () => {
  const [payer, payee, ledger] = [101n, 102n, 840];
  await admin.createAccounts([payer, payee].map((id) => ({ id, ledger, code: 1, userData64: id })));
  const forth = { debitAccountId: payer, creditAccountId: payee, ledger, code: 71 };
  await admin.createTransfers([
    { ...forth, id: 1n, units: 1n, userData128: 7n },
    { ...forth, id: 2n, units: 2n, userData32: 7 },
    { id: 3n, units: 3n, debitAccountId: payee, creditAccountId: payer, ledger, code: 72, userData64: 7n },
  ]);
  const cases: [sdk.TransferQuery, bigint[]][] = [
    [{ account: payer, side: "debit" }, [2n, 1n]],
    [{ account: payer, side: "credit" }, [3n]],
    [{ userData128: 7n }, [1n]],
    [{ userData32: 7 }, [2n]],
    [{ userData64: 7n }, [3n]],
    [{ ledger, code: 71 }, [2n, 1n]],
  ];
  const ids = async (pages: sdk.Pages<{ id: string }>) => (await pages.toArray()).map(({ id }) => parseId(id));
  for (const [query, expected] of cases) {
    assert.deepEqual(await ids(admin.listTransfers(query, { pageSize: 1, reversed: true })), expected);
  }
  assert.deepEqual(await ids(admin.listAccounts({ userData64: payee })), [payee]);
});

test("a past balance excludes its time, which must be in nanoseconds", async () => {
  const [first] = await admin.getTransactions(["bank:840"]);
  assert.ok(first);
  assert.equal((await admin.balanceAt("bank:840", first.timestamp))?.debitsPosted, 0n);
  assert.equal((await admin.balanceAt("bank:840", first.timestamp + 1n))?.debitsPosted, 2000n);
  await assert.rejects(admin.balanceAt("bank:840", BigInt(Date.now())), { message: /looks like milliseconds/ });
});

test("an unknown name matches nothing until it exists, and a malformed one is invalid", async (t) => {
  const { client } = connect(t);
  assert.deepEqual(await client.listTransfers({ account: "late" }).toArray(), []);
  assert.deepEqual(await byAccount(client, "late"), [[], undefined]);
  const pages = client.sumTransfers({ account: "late" });
  assert.deepEqual(await pages.toArray(), []);
  await client.openAccounts([{ name: "late", ledger: 840 }]);
  await client.transact({ key: "late", legs: [{ debitAccount: "late", creditAccount: "shop:840", amount: "1" }] });
  assert.equal((await pages.toArray()).length, 1);
  for (const account of ["", "12", "two words"]) {
    await assert.rejects(async () => client.sumTransfers({ account }).page(), { kind: "invalid" });
    await assert.rejects(client.balanceAt(account), { kind: "invalid" });
  }
});

test("every filter and report takes a currency", async (t) => {
  const { client, sent } = connect(t);
  const account = "bank:978";
  const range = { since: "2020-01", until: new Date(Date.now() + 1) };
  const calls: Record<string, (ledger: sdk.LedgerReference) => Promise<unknown>> = {
    sumTransfers: (ledger) => client.sumTransfers({ account, ledger }).toArray(),
    listAccounts: (ledger) => client.listAccounts({ ledger }).toArray(),
    listTransfers: (ledger) => client.listTransfers({ ledger }, { pageSize: 1 }).toArray(),
    listStatement: (ledger) => client.listStatement({ account, ledger }).toArray(),
    totals: (ledger) => client.totals({ ledger }),
    listStreams: async (ledger) => (await client.listStreams({ ledger }).toArray()).map(({ id }) => id),
    listPayouts: (ledger) => client.listPayouts({ ledger }).toArray(),
    listPeriods: (ledger) => client.listPeriods({ accounts: { ledger }, range }).toArray(),
    listLiabilities: (ledger) => client.listLiabilities({ accounts: { ledger, namePrefix: "shop" } }).toArray(),
    listUsage: (ledger) => client.listUsage({ accounts: { ledger }, range }).toArray(),
    listJournal: (ledger) => client.listJournal({ accounts: { ledger }, range, decimals: 6 }).toArray(),
    exportJournal: (ledger) => client.exportJournal("csv", { accounts: { ledger }, range, decimals: 6 }),
    events: (ledger) => client.events({ ledger }).next(),
    decodedEvents: (ledger) => client.decodedEvents({ ledger }).next(),
  };
  for (const [name, call] of Object.entries(calls)) {
    sent();
    const expected = await call(978);
    assert.ok(!sent().includes("LookupLedgers"), name);
    assert.deepEqual(await call("EUR"), expected, name);
    if (name !== "listPayouts") assert.notDeepEqual(await call("USD"), expected, name);
    sent();
    await assert.rejects(call("eur"), { kind: "invalid", message: /no ledger has the currency "eur"/ }, name);
    assert.deepEqual(sent(), ["LookupLedgers"], name);
  }
});

test("writes take a currency, and share one lookup", async (t) => {
  const { client, sent } = connect(t);
  await client.transact(charge("by-number", 978));
  await client.openAccounts([{ name: "by-number", ledger: 978 }]);
  assert.deepEqual(sent(), ["CreateTransactionsStream", "OpenAccounts"]);
  await Promise.all(Array.from({ length: 100 }, (_, index) => client.transact(charge(`burst-${index}`, "EUR"))));
  assert.deepEqual(sent(), ["LookupLedgers", "CreateTransactionsStream"]);
  assert.ok((await client.transact(charge("by-number", "EUR"))).replayed);
  assert.deepEqual(sent(), ["CreateTransactionsStream"]);
  await assert.rejects(client.transact(charge("other-ledger", "USD")), { kind: "declined" });

  const items = ["USD", 978, "EUR"].map((ledger, index) => Object.freeze({ name: `mixed:${index}`, ledger }));
  const opened = await client.openAccounts(items);
  assert.deepEqual(
    opened.map(({ account }) => account?.ledger),
    [840, 978, 978],
  );
});

test("an unknown or ambiguous currency lists the candidates, sends nothing and is not remembered", async (t) => {
  const { client, sent } = connect(t);
  const open = (ledger: string) =>
    client.openAccounts([
      { name: "first", ledger: 840 },
      { name: "yen", ledger },
    ]);
  const message = 'no ledger has the currency "JPY"; the ledgers are 840 (USD, scale 6), 978 (EUR, scale 6)';
  await assert.rejects(open("JPY"), { kind: "invalid", message });
  await assert.rejects(client.transact(charge("unsent", "JPY")), { kind: "invalid", message });
  for (const ledger of ["", "840"]) await assert.rejects(open(ledger), { kind: "invalid" });
  assert.deepEqual([...new Set(sent())], ["LookupLedgers"]);

  await register(392, "JPY");
  assert.equal((await open("JPY"))[1]?.account?.ledger, 392);

  await register(393, "JPY", client);
  sent();
  await assert.rejects(open("JPY"), {
    kind: "invalid",
    message: '2 ledgers have the currency "JPY"; pass one by number: 392 (JPY, scale 6), 393 (JPY, scale 6)',
  });
  assert.deepEqual(sent(), ["LookupLedgers"]);
});

test("a currency that another client makes ambiguous is refused", async (t) => {
  const { client } = connect(t);
  await register(756, "CHF");
  await client.openAccounts([{ name: "francs:1", ledger: "CHF" }]);
  await register(757, "CHF");
  await assert.rejects(client.openAccounts([{ name: "francs:2", ledger: "CHF" }]), { message: /^2 ledgers/ });
  await assert.rejects(client.totals({ ledger: "CHF" }), { message: /^2 ledgers/ });
});

test("a currency is matched against every page of ledgers", async (t) => {
  const { client, sent } = connect(t);
  const fillers = Array.from({ length: 8189 }, (_, index) => ({ number: 1000 + index, currency: "PTS", scale: 0 }));
  await admin.createLedgers(fillers);
  await register(20_000, "USD");
  sent();
  await assert.rejects(client.totals({ ledger: "USD" }), { message: /840 \(USD, scale 6\), 20000 \(USD, scale 6\)$/ });
  assert.ok(sent().length > 1);
  await assert.rejects(client.totals({ ledger: "PTS" }), { message: /1019 \(PTS, scale 0\) and 8169 more$/ });
});

/** This only has to compile: without a type argument, `ledger` is a number. */
export function ledgersOf(
  account: sdk.NewAccount,
  filter: sdk.AccountQuery | sdk.TransferQuery | sdk.SumQuery | sdk.StatementQuery | sdk.TotalsQuery,
  query: sdk.EventQuery | sdk.DecodedEventQuery | sdk.StreamQuery | sdk.PayoutQuery,
): (number | undefined)[] {
  return [account.ledger, filter.ledger, query.ledger];
}
