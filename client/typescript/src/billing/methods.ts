/** The remote calls of the Billing service, and the decoding of their responses. */

import { counted, present } from "../checks.js";
import { isArchiveReason } from "../errors.js";
import { serialisable } from "../json.js";
import { flagsOf } from "../ledger/methods.js";
import { nameOf } from "../ledger/outcomes.js";
import { ACCOUNT_FLAGS, TRANSFER_FLAGS } from "../ledger/packed.js";
import type { Method } from "../transport/batcher.js";
import { lost } from "../transport/failure.js";
import { type Codec, sendUnary, type Unary, unary } from "../transport/transport.js";
import type { Draw } from "../wallets/types.js";
import * as wire from "../wire/farthing/v1/billing.js";
import { DecodedEventPage, PollDecodedEventsRequest } from "../wire/farthing/v1/decoded.js";
import type * as types from "./types.js";

function accountView({ account, metadata, label, ...view }: wire.AccountView): types.AccountView {
  const stored = present(account);
  return serialisable({
    ...stored,
    ...view,
    flags: flagsOf(ACCOUNT_FLAGS, stored.flags),
    metadata: Object.fromEntries(metadata),
    ...(label && { label }),
  });
}

function drawView({ grants, ...draw }: wire.Draw): Draw {
  return grants.length > 0 ? { ...draw, grants } : draw;
}

function movement({ draw, spender, suspended, isShare, ...moved }: wire.Movement) {
  return {
    ...moved,
    draw: draw && drawView(draw),
    ...(spender && { spender }),
    ...(suspended && { suspended }),
    ...(isShare && { isShare }),
  };
}

type WireUsage = Pick<wire.TransferView, "quantities" | "usedAt"> & { spenders?: string[] };

/** Converts the fields of a view that describe usage, and leaves out the empty ones. */
export function withUsage<T extends WireUsage>({ quantities, usedAt, spenders, ...view }: T) {
  const usage: types.Usage & { spenders?: string[] } = {};
  if (quantities.size > 0) usage.quantities = Object.fromEntries([...quantities].map(([name, n]) => [name, Number(n)]));
  if (usedAt) usage.usedAt = usedAt;
  if (spenders?.length) usage.spenders = spenders;
  return Object.assign(view, usage);
}

export function transferView(found: wire.TransferView): types.TransferView {
  const { transfer, metadata, kind, hold, ...fields } = withUsage(found);
  const { spender, transactionId, label, debitAccountLabel, creditAccountLabel, payoutId, shareOf, ...view } = fields;
  const { all: _all, asMuchAsPossible: _most, pendingId: _original, ...stored } = present(transfer);
  return serialisable({
    ...stored,
    ...view,
    kind: nameOf(wire.LegKind, kind),
    amount: present(stored.amount),
    flags: flagsOf(TRANSFER_FLAGS, stored.flags),
    metadata: Object.fromEntries(metadata),
    hold: hold && serialisable({ ...hold, state: nameOf(wire.HoldState, hold.state) }),
    draw: view.draw && drawView(view.draw),
    ...(spender && { spender }),
    ...(transactionId && { transactionId }),
    ...(label && { label }),
    ...(debitAccountLabel && { debitAccountLabel }),
    ...(creditAccountLabel && { creditAccountLabel }),
    ...(payoutId && { payoutId }),
    ...(shareOf && { shareOf }),
  });
}

function accountResult(result: wire.AccountResult, logIndex: bigint): types.AccountResult {
  const status = result.status as types.AccountResult["status"];
  return serialisable({
    ...result,
    ok: status === "ok",
    status,
    logIndex,
    account: result.account?.account && accountView(result.account),
  });
}

export function transactionResult(result: wire.TransactionResult, logIndex: bigint): types.TransactionResult {
  const { replayed, refusal, failedLeg, transferIds, timestamp, balances, movements } = result;
  const status = result.status as types.TransactionResult["status"];
  const converted: types.TransactionResult = {
    ok: status === "ok",
    status,
    replayed,
    refusal,
    failedLeg,
    transferIds,
    timestamp,
    logIndex,
  };
  if (result.cause) converted.cause = result.cause as types.DeclineCause;
  if (result.isEdgePayment) converted.isEdgePayment = true;
  if (balances.length > 0) converted.balances = balances;
  if (movements.length > 0) converted.movements = movements.map(movement);
  if (result.exceededLimit) converted.exceededLimit = serialisable(result.exceededLimit);
  return serialisable(converted);
}

function event({ sequence, timestamp, ...body }: wire.BillingEvent): types.BillingEvent {
  const at = { sequence, timestamp };
  if (body.transferCreated) return { ...at, kind: "transfer_created", transfer: transferView(body.transferCreated) };
  if (body.holdExpired) return { ...at, kind: "hold_expired", transfer: transferView(body.holdExpired) };
  if (body.accountCreated) return { ...at, kind: "account_created", account: accountView(body.accountCreated) };
  if (body.accountUpdated) return { ...at, kind: "account_updated", account: accountView(body.accountUpdated) };
  return { ...at, kind: "unknown" };
}

type Results<Item> = { results: Item[]; logIndex: bigint };

type Outcome = Pick<wire.TransactionResult, "status" | "refusal">;

/** Returns a write's result, and throws if it leaves the outcome unknown. */
export function definite<Item extends Outcome>(item: Item, doubt: boolean): Item {
  if (!item.status) throw lost("a result has no status");
  // A refusal covers only this attempt: permissions may have changed since the lost one.
  if (doubt && item.status === "refused" && !isArchiveReason(item.refusal?.reason)) {
    throw lost(`a retry was refused: ${item.refusal?.message}`);
  }
  return item;
}

export function write<Request, Item extends Outcome, Result>(
  request: Codec<Request>,
  send: Method<Results<Item>, unknown>["send"],
  convert: (item: Item, logIndex: bigint) => Result,
  references: (request: Request) => string[],
): Unary<Request, Results<Item>, Result[]> {
  return {
    request,
    async send(connection, bytes, count, timeoutMs, headers) {
      const decoded = await send(connection, bytes, count, timeoutMs, headers);
      counted(decoded.results, count);
      return decoded;
    },
    read: ({ results, logIndex }, first, { part, doubt }) =>
      results.slice(first, first + part.count).map((item) => convert(definite(item, doubt), logIndex)),
    references: (bytes) => references(request.decode(bytes)),
  };
}

export const openAccounts = write(
  wire.OpenAccountsRequest,
  sendUnary("Billing/OpenAccounts", wire.AccountResults),
  accountResult,
  ({ accounts }) => accounts.map(({ name, id }) => name || id),
);

export const updateAccounts = write(
  wire.UpdateAccountsRequest,
  sendUnary("Billing/UpdateAccounts", wire.AccountResults),
  accountResult,
  ({ updates }) => updates.map(({ key }) => key),
);

export const createTransactions = write(
  wire.CreateTransactionsRequest,
  (connection, bytes, _, timeoutMs, headers) => connection.transact(bytes, timeoutMs, headers?.traceparent),
  transactionResult,
  ({ transactions }) => transactions.map(({ key }) => key),
);

export const identify = unary("Billing/Identify", wire.IdentifyRequest, wire.IdentifyReply, (reply) => reply.principal);

export const getTransactions = unary(
  "Billing/GetTransactions",
  wire.GetRequest,
  wire.TransactionResults,
  (reply, count) => counted(reply.results, count).map((result) => transactionResult(result, reply.logIndex)),
);

export const getAccounts = unary("Billing/GetAccounts", wire.GetRequest, wire.AccountPage, (reply, count) =>
  counted(reply.accounts, count).map((view) => view.account && accountView(view)),
);

export const getTransfers = unary("Billing/GetTransfers", wire.GetRequest, wire.TransferPage, (reply, count) =>
  counted(reply.transfers, count).map((view) => view.transfer && transferView(view)),
);

export const listAccounts = unary("Billing/ListAccounts", wire.ListAccountsRequest, wire.AccountPage, (page) => ({
  items: page.accounts.map(accountView),
  nextToken: page.nextPageToken,
}));

function transferPage(page: wire.TransferPage) {
  return { items: page.transfers.map(transferView), nextToken: page.nextPageToken };
}

export const listTransfers = unary("Billing/ListTransfers", wire.ListTransfersRequest, wire.TransferPage, transferPage);
export const listHolds = unary("Billing/ListHolds", wire.ListHoldsRequest, wire.TransferPage, transferPage);

export function balanceChange({ balances, transfer, ...row }: wire.BalanceChange): types.BalanceChange {
  return serialisable({ ...row, ...present(balances), transfer: transfer?.transfer && transferView(transfer) });
}

export const listTotals = unary("Billing/ListTotals", wire.ListTotalsRequest, wire.TotalsPage, (page) => ({
  items: page.rows.map(({ totals, label, ...row }) =>
    serialisable({ ...row, ...present(totals), ...(label && { label }) }),
  ),
  nextToken: page.nextPageToken,
}));

export const pollEvents = {
  ...unary("Billing/PollEvents", wire.PollEventsRequest, wire.EventPage, (page) => ({
    events: page.events.map(event).map(serialisable),
    lastSequence: page.lastSequence,
  })),
  // Polls mostly wait, so more of them can be in flight.
  inFlightMax: 64,
};

export const pollDecodedEvents = {
  ...unary("DecodedEvents/PollDecodedEvents", PollDecodedEventsRequest, DecodedEventPage, (page) => ({
    events: page.events.map(
      ({ json, ...event }): types.DecodedEvent => serialisable({ ...event, data: JSON.parse(json) }),
    ),
    lastSequence: page.lastSequence,
  })),
  inFlightMax: pollEvents.inFlightMax,
};
