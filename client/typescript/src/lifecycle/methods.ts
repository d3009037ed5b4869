/** The requests and remote calls of the Lifecycle service. */

import { balanceChange, transactionResult, write } from "../billing/methods.js";
import { metadata } from "../billing/requests.js";
import { choice, ledger, message } from "../checks.js";
import { reference, uuid } from "../ids.js";
import { serialisable } from "../json.js";
import type { PayoutStatus, PayoutView } from "../payouts/types.js";
import { sendUnary, unary } from "../transport/transport.js";
import { TransactionResults } from "../wire/farthing/v1/billing.js";
import * as wire from "../wire/farthing/v1/lifecycle.js";

export const stateChange = message(wire.AccountStateChange, {
  account: reference,
  action: choice(["freeze", "unfreeze", "close", "reopen"], 1),
  sweepTo: reference,
  metadata,
});
export const refund = message(wire.TransactionRefund, { originalId: uuid, metadata });
export const payoutQuery = message(wire.ListPayoutsRequest, { account: reference, ledger });

export const changeAccountState = write(
  wire.AccountStateChange,
  sendUnary("Lifecycle/ChangeAccountState", TransactionResults),
  transactionResult,
  ({ key }) => [key],
);

export const refundTransaction = write(
  wire.TransactionRefund,
  sendUnary("Lifecycle/RefundTransaction", TransactionResults),
  transactionResult,
  ({ key }) => [key],
);

export const listStatement = unary(
  "Lifecycle/ListStatement",
  wire.ListStatementRequest,
  wire.StatementPage,
  (page) => ({ items: page.rows.map(balanceChange), nextToken: page.nextPageToken, summary: page.summary }),
);

// Optional fields are absent when they are empty, because applications compare whole results.
export function payoutView(payout: wire.PayoutView): PayoutView {
  const { debitAccountName, rail, attempts, lastFailure, partIds, ...view } = payout;
  return serialisable({
    ...view,
    status: view.status as PayoutStatus,
    ...(debitAccountName && { debitAccountName }),
    ...(rail && { rail }),
    ...(attempts > 0 && { attempts }),
    ...(lastFailure && { lastFailure }),
    ...(partIds.length > 0 && { partIds }),
  });
}

export const listPayouts = unary("Lifecycle/ListPayouts", wire.ListPayoutsRequest, wire.PayoutPage, (page) => ({
  items: page.payouts.map(payoutView),
  nextToken: page.nextPageToken,
}));
