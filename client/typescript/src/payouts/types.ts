import type { Decimal } from "../amounts.js";
import type { AccountReference } from "../billing/types.js";
import type { LedgerReference } from "../ledger/types.js";
import type { ClientOptions } from "../options.js";

export interface PayoutsOptions extends Pick<ClientOptions, "deadlineMs" | "queueBytes"> {
  /** The gateway's URL. It must use HTTPS unless its host is loopback. */
  gateway: string;
  apiKey: string;
  /** The PEM certificates to trust, in place of the default ones. */
  ca?: string | Uint8Array | undefined;
}

export interface Party {
  name: string;
  /** An IBAN or account number. */
  account: string;
  /** A BIC or routing number, which an IBAN does not need. */
  bank?: string;
}

export interface PostalAddress {
  street?: string;
  buildingNumber?: string;
  postalCode?: string;
  town: string;
  region?: string;
  /** An ISO 3166-1 code, such as `CH`. */
  country: string;
}

export interface NewPayout {
  /** The idempotency key: 1 to 255 visible ASCII characters. A repeat returns the payout's current state. */
  key: string;
  debitAccount: AccountReference;
  amount: Decimal;
  /** That of the account's ledger. */
  currency: string;
  /** The sender, as banks know it. */
  payer: Party;
  payee: Party;
  payeeAddress?: PostalAddress;
  /** An ISO 11649 creditor reference. */
  reference?: string;
  /** Shown to the payee. */
  remittance?: string;
  code?: number;
  /** How long workers keep trying. The default is a day. */
  deadlineS?: number;
  /** Use only this rail. */
  rail?: string;
}

export type PayoutStatus = "ready" | "sent" | "review" | "paid" | "divided" | "failed" | "cancelled" | "returned";

export interface PayoutQuery<L extends LedgerReference = number> {
  /** The debit account. */
  account?: AccountReference;
  status?: PayoutStatus;
  ledger?: L;
}

export interface PayoutFields {
  id: string;
  status: PayoutStatus;
  amount: Decimal;
  currency: string;
  debitAccountId: string;
  payeeName: string;
  payeeAccount: string;
  remittance: string;
}

export interface PayoutProgress {
  status: PayoutStatus;
  amount: Decimal;
  rail?: string;
  /** A later attempt may have overcome it. */
  lastFailure?: string;
}

export interface Payout extends PayoutFields, PayoutProgress {
  payeeAddress?: PostalAddress;
  reference?: string;
  /** The parts of a divided payout. */
  parts: PayoutProgress[];
  /** In RFC 3339 format. */
  createdAt: string;
}

/** A row of `Payouts.list`. */
export interface PayoutSummary extends PayoutFields {
  /** In RFC 3339 format. */
  reservedAt: string;
}

/** A payout from `Client.listPayouts` or `Client.findPayout`. */
export interface PayoutView extends PayoutFields {
  ledger: number;
  scale: number;
  /** When its funds were reserved, in nanoseconds since the epoch. */
  timestamp: bigint;
  /** Unset unless the caller may read the account. */
  debitAccountName?: string;
  /** The rail of its current or successful order. */
  rail?: string;
  /** Orders sent so far. Unset before the first. */
  attempts?: number;
  /** The kind of its last failure, if it had one. */
  lastFailure?: string;
  /** The payouts that a divided one became. */
  partIds?: string[];
}
