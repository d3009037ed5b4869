import type { AccountReference, Metadata, Movement } from "../billing/types.js";
import type { Id } from "../ids.js";
import type { Unknown } from "../ledger/types.js";

/** Where a payment comes from. Each field has at most 256 bytes, and the edge stores only hashes. */
export interface RiskContext {
  deviceId?: string;
  /** Such as an IP prefix or an AS number. */
  network?: string;
  country?: string;
  /** Such as `app` or `web`. */
  channel?: string;
}

export interface NamedPayment extends Movement {
  code?: number;
  context?: RiskContext;
}

export interface KeyedPayment extends NamedPayment {
  /** The idempotency key, private to the caller and the debit account. Transactions have separate keys. */
  key: string;
  /** Stored with the payment, as in a transaction. A repeat must have the same. */
  metadata?: Metadata;
}

export type Advice = "allow" | "review" | "deny" | "unspecified" | Unknown;

export interface Score {
  /** The probability of fraud, from 0 to 1. */
  probability: number;
  advice: Advice;
  /** The features that moved the score most. A positive share suggests fraud. */
  reasons: { feature: string; percent: number }[];
  model: string;
}

export interface Assessment {
  /** What to do: the advice with `--risk act`, and `allow` with `--risk watch`. */
  action: Advice;
  score: Score | undefined;
  /** Why there is no score. */
  error: string;
}

export interface BookedPayment {
  transferId: Id;
  context?: RiskContext;
}

export type FraudReport = { transferId: Id } | { key: string; debitAccount: AccountReference };

export interface Reported {
  transferId: string;
  /** It had been reported before. */
  replayed: boolean;
}
