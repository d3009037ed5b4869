/** The remote calls of the Books service, and the decoding of their responses. */

import { transferView, withUsage } from "../billing/methods.js";
import type { DeclineCause } from "../billing/types.js";
import { serialisable } from "../json.js";
import { payoutView } from "../lifecycle/methods.js";
import { unary } from "../transport/transport.js";
import * as wire from "../wire/farthing/v1/books.js";
import type * as types from "./types.js";

function reportPage<T>(page: Pick<wire.PeriodPage, "nextPageToken" | "progress">, items: T[]): types.ReportPage<T> {
  return {
    items,
    nextToken: page.nextPageToken,
    progress: serialisable(page.progress ?? wire.ReportProgress.create()),
  };
}

function sums(quantities: Map<string, string>): Record<string, bigint> {
  const converted = Object.fromEntries([...quantities].map(([name, sum]) => [name, BigInt(sum)]));
  // The method would replace a quantity of the same name.
  return quantities.has("toJSON") ? converted : serialisable(converted);
}

function usageRow(row: wire.UsageRow): types.UsageRow {
  return serialisable({
    ...row,
    metadata: Object.fromEntries(row.metadata),
    balance: row.balance || undefined,
    quantities: sums(row.quantities),
  });
}

function declineView({ cause, ...view }: wire.DeclineView): types.DeclineView {
  return serialisable({
    ...view,
    ...(cause && { cause: cause as DeclineCause }),
    status: view.status as types.DeclineView["status"],
    amount: view.amount || undefined,
    exceededLimit: view.exceededLimit && serialisable(view.exceededLimit),
  });
}

function transactionView(view: wire.TransactionView): types.TransactionView {
  return serialisable({
    ...withUsage(view),
    status: view.status as types.TransactionView["status"],
    metadata: Object.fromEntries(view.metadata),
    legs: view.legs.map(transferView),
    decline: view.decline && declineView(view.decline),
  });
}

export function paymentView(view: wire.PaymentView): types.PaymentView {
  return serialisable({
    ...withUsage(view),
    status: view.status as types.PaymentView["status"],
    metadata: Object.fromEntries(view.metadata),
    timeline: view.timeline.map((step) => serialisable({ ...step, kind: step.kind as types.PaymentStep["kind"] })),
    decline: view.decline && declineView(view.decline),
  });
}

export const listPeriods = unary("Books/ListPeriods", wire.ListPeriodsRequest, wire.PeriodPage, (page) =>
  reportPage<types.PeriodRow>(page, page.rows.map(serialisable)),
);

export const listLiabilities = unary("Books/ListLiabilities", wire.ListLiabilitiesRequest, wire.LiabilityPage, (page) =>
  reportPage<types.LiabilityRow>(page, page.rows.map(serialisable)),
);

export const listUsage = unary(
  "Books/ListUsage",
  wire.ListUsageRequest,
  wire.UsagePage,
  (page): types.UsagePage => ({
    ...reportPage(page, page.rows.map(usageRow)),
    openingBalance: page.openingBalance || undefined,
    closingBalance: page.closingBalance || undefined,
  }),
);

export const listJournal = unary("Books/ListJournal", wire.ListJournalRequest, wire.JournalPage, (page) =>
  reportPage<types.JournalLine>(page, page.lines),
);

export const exportJournal = unary("Books/ListJournal", wire.ListJournalRequest, wire.JournalPage, (page) =>
  reportPage(page, [page.text]),
);

export const findTransactions = unary(
  "Books/FindTransactions",
  wire.FindTransactionsRequest,
  wire.FoundTransactions,
  (found): types.FoundTransactions => ({
    transactions: found.transactions.map(transactionView),
    searched: found.searched,
  }),
);

export const findPayments = unary("Books/FindPayments", wire.FindTransactionsRequest, wire.FoundPayments, (found) =>
  found.payments.map(paymentView),
);

export const listDeclines = unary("Books/ListDeclines", wire.ListDeclinesRequest, wire.DeclinePage, (page) => ({
  items: page.declines.map(declineView),
  nextToken: page.nextPageToken,
}));

export const findPayout = unary(
  "Books/FindPayout",
  wire.FindPayoutRequest,
  wire.FoundPayout,
  ({ payout }) => payout && payoutView(payout),
);
