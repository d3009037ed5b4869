import type { Decimal } from "../amounts.js";
import type { AccountReference, BalanceChange, Details } from "../billing/types.js";
import type { Id } from "../ids.js";
import type { LedgerReference, TransferFilter } from "../ledger/types.js";
import type { Page } from "../pages.js";

export interface AccountStateChange extends Details {
  /** The idempotency key, shared with transactions. */
  key: string;
  account: AccountReference;
  action: "freeze" | "unfreeze" | "close" | "reopen";
  /** For `close`: the account that receives a positive balance. */
  sweepTo?: AccountReference;
}

export interface TransactionRefund extends Details {
  /** The idempotency key, shared with transactions. */
  key: string;
  /** Any transfer of the transaction. */
  originalId: Id;
  /** As in a leg, for every refund. A recipient who was already paid goes into debt. */
  incurred?: boolean;
}

export interface TransactionRefundByKey extends Omit<TransactionRefund, "originalId"> {
  /** The idempotency key of an earlier transaction in this client's key space. */
  originalKey: string;
}

/** The times set the period. The other filters only select rows. */
export interface StatementQuery<L extends LedgerReference = number> extends TransferFilter<L> {
  account: AccountReference;
  /** Leave out holds, voids and expiries. */
  postedOnly?: boolean;
  /** Also list the holds that reserve funds for edges. */
  includeReservations?: boolean;
}

/** The posted amounts of the whole period. */
export interface StatementSummary {
  openingBalance: Decimal;
  debits: Decimal;
  credits: Decimal;
  closingBalance: Decimal;
  currency: string;
  scale: number;
}

export interface StatementPage extends Page<BalanceChange> {
  /** The same on every page of one listing. Unset if the account is unknown or not readable. */
  summary: StatementSummary | undefined;
}
