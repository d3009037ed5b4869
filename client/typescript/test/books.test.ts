import assert from "node:assert/strict";
import { test } from "node:test";
import { periodQuery } from "../src/books/requests.js";
import { type JournalFormat, type JournalQuery, jsonReplacer, type ReportTime } from "../src/index.js";
import { AccountPage, TotalsPage, TransferPage } from "../src/wire/farthing/v1/billing.js";
import * as wire from "../src/wire/farthing/v1/books.js";
import { PayoutPage } from "../src/wire/farthing/v1/lifecycle.js";
import { start } from "./node.js";

test("a report continues after an empty page with a large token", async (t) => {
  const { client, serve } = await start(t);
  const token = "t".repeat(3 << 20);
  const requests = serve(
    "v1.Books/ListUsage",
    wire.UsagePage,
    { nextPageToken: token, progress: { fraction: 0.5 } },
    { rows: [{ net: "1" }], progress: { fraction: 1 } },
  );
  const fractions: number[] = [];
  const rows = await client.listUsage({}, { onProgress: ({ fraction }) => fractions.push(fraction) }).toArray();
  assert.deepEqual([rows.length, rows[0]?.net, rows[0]?.balance, fractions], [1, "1", undefined, [0.5, 1]]);
  assert.ok(wire.ListUsageRequest.decode(requests[1] as Buffer).page?.token === token);
});

test("an export joins its pages, and only an export takes a format", async (t) => {
  const { client, serve } = await start(t);
  const pages = [{ text: "a\n", nextPageToken: "2" }, { nextPageToken: "3" }, { text: "b\n" }];
  serve("v1.Books/ListJournal", wire.JournalPage, ...pages);
  assert.equal(await client.exportJournal("csv"), "a\nb\n");
  await assert.rejects(client.exportJournal("" as JournalFormat), { kind: "invalid" });
  assert.throws(() => client.listJournal({ format: "csv" } as JournalQuery), { kind: "invalid" });
});

test("a time is text, a Date or nanoseconds", () => {
  const since = (time: ReportTime | number) => periodQuery({ range: { since: time } }, "the query").range?.since;
  assert.deepEqual(["2026-12", new Date(1000), 7n].map(since), ["2026-12", "1970-01-01T00:00:01.000Z", "7"]);
  for (const time of [1000, -1n, new Date(Number.NaN)]) assert.throws(() => since(time), { kind: "invalid" });
});

test("the labels and payout details of a view are absent when they are empty", async (t) => {
  const { client, serve } = await start(t);
  const label = "Rail fees";
  const transfer = { transfer: { amount: "1" } };
  const links = { label, transactionId: "t", debitAccountLabel: "d", creditAccountLabel: "c", payoutId: "p" };
  const details = { debitAccountName: "a", rail: "sepa", attempts: 2, lastFailure: "rejected", partIds: ["p"] };
  serve("v1.Billing/ListAccounts", AccountPage, { accounts: [{ account: {} }, { account: {}, label }] });
  serve("v1.Billing/ListTotals", TotalsPage, { rows: [{ totals: {} }, { totals: {}, label }] });
  serve("v1.Billing/ListTransfers", TransferPage, { transfers: [transfer, { ...transfer, ...links }] });
  serve("v1.Lifecycle/ListPayouts", PayoutPage, { payouts: [{}, details] });
  for (const [pages, fields] of [
    [client.listAccounts(), { label }],
    [client.listTotals(), { label }],
    [client.listTransfers(), links],
    [client.listPayouts(), details],
  ] as const) {
    const [plain = {}, full] = await pages.toArray();
    for (const name of Object.keys(fields)) assert.ok(!(name in plain), name);
    assert.deepEqual(full, { ...plain, ...fields });
  }
});

test("reports and lookups serialise", async (t) => {
  const { client, serve } = await start(t);
  const decline = { balance: {}, exceededLimit: {} };
  serve("v1.Books/ListPeriods", wire.PeriodPage, { rows: [{}], progress: {} });
  serve("v1.Books/ListLiabilities", wire.LiabilityPage, { rows: [{}] });
  serve("v1.Books/ListUsage", wire.UsagePage, { rows: [{}] });
  serve("v1.Books/ListJournal", wire.JournalPage, { lines: [{}] });
  serve("v1.Books/ListDeclines", wire.DeclinePage, { declines: [decline] });
  serve("v1.Books/FindPayout", wire.FoundPayout, { payout: {} });
  serve("v1.Books/FindTransactions", wire.FoundTransactions, {
    transactions: [{ legs: [{ transfer: { amount: "1" } }], decline }],
  });
  const results = await Promise.all([
    client.listPeriods().page(),
    client.listLiabilities().page(),
    client.listUsage().page(),
    client.listJournal().page(),
    client.listDeclines({ account: "a" }).page(),
    client.findPayout(1n),
    client.findByKey({ key: "k" }),
  ]);
  assert.equal(JSON.stringify(results), JSON.stringify(structuredClone(results), jsonReplacer));
});
