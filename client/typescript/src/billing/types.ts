/** Amounts are decimal strings. Results carry ids as UUIDs, and times as nanoseconds since the epoch. */

import type { Decimal } from "../amounts.js";
import type { Id } from "../ids.js";
import type {
  AccountFilter,
  AccountFlag,
  AccountStatus,
  Balances,
  LedgerReference,
  TransferFilter,
  TransferFlag,
  TransferStatus,
  Unknown,
  UserData,
} from "../ledger/types.js";
import type { AccountBalance, Draw, SpendingLimit } from "../wallets/types.js";

/** An account's name or id. */
export type AccountReference = string | bigint;

/** At most 16 pairs and 2,048 bytes. */
export type Metadata = Record<string, string>;

/** Counts of what was used: up to 8 integers from 0 to 2^53 - 1. A name has 1 to 32 ASCII letters, digits and underscores. */
export type Quantities = Record<string, number>;

/** What a transaction stated about its usage. Each is unset if it stated none. */
export interface Usage {
  quantities?: Quantities;
  usedAt?: bigint;
}

export interface Details {
  /** At most 256 bytes. */
  description?: string;
  metadata?: Metadata;
}

export interface NewAccount<L extends LedgerReference = number> extends Details, UserData {
  /** Unique and permanent, such as `users:42:wallet`. */
  name?: string;
  /** The default derives from the name. */
  id?: Id;
  ledger: L;
  code?: number;
  flags?: readonly AccountFlag[];
  /** How far debits may exceed credits: `"0"` makes a prepaid wallet. The default is no limit. */
  overdraftLimit?: Decimal;
}

/** Unset fields keep their value, and metadata is merged. */
export interface AccountUpdate extends Details {
  /** The idempotency key. */
  key: string;
  account: AccountReference;
  /** Names an account that has no name. */
  name?: string;
  removeMetadata?: readonly string[];
  overdraftLimit?: Decimal;
  expectedVersion?: bigint;
}

export interface Movement {
  debitAccount: AccountReference;
  creditAccount: AccountReference;
  amount: Decimal;
}

/** A part of what a leg collects, which its payee passes on. Shares are paid in order, each from what is left. */
export type Share = { account: AccountReference } & (
  | {
      /** From `"0"` to `"100"`, with up to six decimals. The share is rounded down. */
      percent: Decimal;
      amount?: never;
    }
  | {
      /** The share is at most this amount. */
      amount: Decimal;
      percent?: never;
    }
);

export interface LegOptions<L extends LedgerReference = number> extends UserData {
  code?: number;
  /** The leg fails on any other ledger. */
  ledger?: L;
  /** The first of the transaction's `spenders`. */
  spender?: string;
  /** What happens if funds or limits do not cover the leg. A settlement collects. Only it or a refund can record `debt`. */
  onShortfall?: "decline" | "collect" | "debt";
  /** For a transfer: accounts that pay, in order, what the debit account cannot. */
  fallbackAccounts?: readonly AccountReference[];
  /** For a transfer or hold: it spends no granted credit. */
  cashOnly?: boolean;
  /** For a hold: only the credit account's side can capture or void it. */
  payeeControls?: boolean;
  /** For a transfer, capture or settlement: up to 16. Not with `fallbackAccounts` or `suspenseAccount`. */
  shares?: readonly Share[];
  /** For a refund: the payee pays all of it. By default, the payment's shares come back in proportion. */
  payeeBears?: boolean;
  /** For a transfer, settlement or refund: book it in full despite limits, freezes and closures. Needs `record_debt`. */
  incurred?: boolean;
  /** For a transfer: the account that receives the amount if the credit account cannot. */
  suspenseAccount?: AccountReference;
  /** Return the transaction's `balances` and `movements`. */
  includeBalances?: boolean;
  /** For a transfer or hold: books nothing, and stores this decline under the key. A used key returns its first result. */
  riskDecline?: "risk_denied" | "risk_review" | "risk_not_scored";
}

/** What a leg does to an earlier hold or payment. */
export type FollowUp =
  /** Books the actual cost, also above the hold or late: the hold, then free funds. The rest is a shortfall. */
  | { kind: "settle"; amount: Decimal }
  /** Takes at most the held amount, and releases the rest. With `settle`, it is a settlement. */
  | { kind: "capture"; amount: Decimal | "all"; settle?: boolean }
  /** Its original is the payment's charge, hold or settlement. */
  | { kind: "refund"; amount: Decimal | "all" }
  | { kind: "void" };

export type Leg<L extends LedgerReference = number> = LegOptions<L> &
  (
    | ({ kind?: "transfer" } & Movement)
    | ({ kind: "hold"; timeoutS?: number } & Movement)
    | ({ originalId: Id } & FollowUp)
  );

/** A capture, settlement, void or refund that names its original by key. */
export type LegByKey = LegOptions<LedgerReference> & {
  /** The idempotency key of an earlier transaction in this client's key space. */
  originalKey: string;
  /** The position in that transaction's `transferIds`. Required if it has several holds or payments. */
  originalIndex?: number;
} & FollowUp;

/** A transaction whose legs may name their originals by id or by key. */
export interface TransactionInput extends Details {
  /** The idempotency key, up to 255 bytes. A repeat returns the first result, even a decline. */
  key: string;
  /** 1 to 64 legs, applied atomically and in order. */
  legs: readonly (Leg<LedgerReference> | LegByKey)[];
  /** Such as `{ input_tokens: 12 }`. Usage reports sum them, and subtract those of a refund. They allow at most 32 legs. */
  quantities?: Quantities;
  /** When the usage happened, up to 90 days ago. Usage reports and spending limits follow it. Needs `backdate_usage`. */
  usedAt?: Date | bigint;
  /** Up to 6 labels whose spending limits all apply, each of up to 100 ASCII letters, digits and `:_-.@+`. */
  spenders?: readonly string[];
}

export interface Result<Status> {
  ok: boolean;
  status: "ok" | "refused" | "key_conflict" | Exclude<Status, "created" | "exists">;
  /** The result is that of an earlier request, which may be a lost attempt of this call. */
  replayed: boolean;
  /** With the status `refused`: the item is invalid, not permitted or names a missing or closed account. Its key is unused. */
  refusal: { reason: string; message: string } | undefined;
  logIndex: bigint;
}

export interface AccountResult
  extends Result<
    | AccountStatus
    | "name_taken"
    | "exists_with_different_details"
    | "account_not_found"
    | "name_already_set"
    | "version_mismatch"
    | "account_has_no_limit"
    | "metadata_too_large"
  > {
  id: string;
  /** The account as it is now, if the caller may read it. */
  account: AccountView | undefined;
}

/** The statuses of transactions, and of changes to wallets, streams and account states. */
export type TransactionStatus =
  | TransferStatus
  | "key_not_found"
  | "original_not_found"
  | "not_refundable"
  | "exceeds_refundable"
  | "account_not_found"
  | "account_has_no_limit"
  | "account_not_empty"
  | "account_has_holds"
  | "account_has_streams"
  | "account_closed"
  | "account_not_frozen"
  | "account_not_closed"
  | "stream_not_found"
  | "stream_closed"
  | "grant_not_found"
  | "too_many_grants"
  | "expiry_in_past"
  | "limit_not_found"
  | "risk_denied"
  | "risk_review"
  | "risk_not_scored";

/** Why the payer could not pay. `unusable_credit` is granted credit that this payment may not spend. */
export type DeclineCause = "funds" | "unusable_credit" | "limit" | "freeze" | "closure";

export interface TransactionResult extends Result<TransactionStatus> {
  /** With a decline, unless the status says it all. */
  cause?: DeclineCause;
  /** The index of the declined leg. */
  failedLeg: number | undefined;
  /**
   * If `ok`: one per leg, each followed by those of its fallback accounts or shares.
   * A refund follows the shares that it takes back. A refund of sold credit has two.
   */
  transferIds: string[];
  timestamp: bigint;
  /** With `includeBalances`: the readable accounts, as the transaction left them. */
  balances?: AccountBalance[];
  /** One per transfer, with a settlement, `includeBalances`, `fallbackAccounts`, `onShortfall`, `incurred`, `suspenseAccount` or `shares`. */
  movements?: {
    transferId: string;
    amount: Decimal;
    draw: Draw | undefined;
    /** As in {@link TransferView}. */
    spender?: string;
    /** Set if the amount went to the suspense account. */
    suspended?: boolean;
    /** Set if it pays a share, or takes one back. */
    isShare?: boolean;
  }[];
  /** The limit that caused `exceeds_credits`, if one did. */
  exceededLimit?: SpendingLimit;
  /** A lookup found an edge payment with this key. No transaction has used the key. */
  isEdgePayment?: boolean;
}

export interface AppliedTransaction extends TransactionResult {
  transferIds: [string, ...string[]];
}

export interface View extends Required<Details>, Required<UserData> {
  id: string;
  userData128: string;
  ledger: number;
  currency: string;
  scale: number;
  code: number;
  timestamp: bigint;
}

export interface AccountView extends View, Balances<Decimal> {
  name: string;
  flags: AccountFlag[];
  /** Posted credits minus posted debits. It can be negative. */
  balance: Decimal;
  /** What can be spent, given holds and the overdraft limit. */
  available: Decimal;
  overdraftLimit?: Decimal;
  version: bigint;
  /** `open`, `frozen` or `closed`. Empty in events. */
  state?: string;
  /** The granted credit that is part of `available`. Empty without grants. */
  credit?: Decimal;
  /** What an unnamed account of Farthing's services is for, such as `Rail fees`. Not stable. */
  label?: string;
}

export interface Hold {
  /** `posted` means captured or settled. */
  state: "open" | "posted" | "voided" | "expired" | "unspecified" | Unknown;
  /** The id of its capture, settlement or void. */
  resolvedBy: string;
  /** What was captured. */
  postedAmount: Decimal;
  /** Zero means never. */
  expiresAt: bigint;
  payeeControls?: boolean;
}

/** A transaction's `quantities` appear once, on its first transfer that is not a share. */
export interface TransferView extends View, Usage {
  /** A settlement is stored as a capture. */
  kind: "transfer" | "hold" | "capture" | "void" | "refund" | Unknown;
  flags: TransferFlag[];
  debitAccountId: string;
  debitAccountName: string;
  creditAccountId: string;
  creditAccountName: string;
  amount: Decimal;
  /** Shown only within the sender's key space. */
  key: string;
  hold: Hold | undefined;
  timeoutS: number;
  /** For a capture, void or refund. */
  originalId: string;
  /** The total of its refunds so far. */
  refunded: Decimal;
  /** Unset if it moved only cash, and in full. */
  draw?: Draw;
  /** Whether it has a key, shown or not. */
  hasKey?: boolean;
  /** The labels that it or its original was spent under, if the caller may read the wallet. */
  spenders?: string[];
  /** The first of `spenders`. */
  spender?: string;
  /** For `findTransaction`. A plain transfer has its own id. */
  transactionId?: string;
  /** What Farthing booked it for, such as `Payout`. Unset for an ordinary payment. Not stable. */
  label?: string;
  /** As in {@link AccountView}. */
  debitAccountLabel?: string;
  creditAccountLabel?: string;
  /** The payout whose money it moves. */
  payoutId?: string;
  /** For a share: the transfer that collected it. */
  shareOf?: string;
}

export interface AccountQuery<L extends LedgerReference = number> extends AccountFilter<L> {
  namePrefix?: string;
  /** Every pair must match. */
  metadata?: Metadata;
}

export interface TransferQuery<L extends LedgerReference = number> extends TransferFilter<L> {
  /** Every pair must match. */
  metadata?: Metadata;
  refundOf?: Id;
  /** Only transfers with this among their `spenders`. It needs the wallet as `account`. */
  spender?: string;
}

/** An account's balances after a transfer, or after a hold expired. */
export interface BalanceChange extends Balances<Decimal> {
  balance: Decimal;
  transfer: TransferView | undefined;
  expired: boolean;
  timestamp: bigint;
}

export interface TotalsQuery<L extends LedgerReference = number> {
  ledger?: L;
  code?: number;
  namePrefix?: string;
  groupBy?: "ledger" | "code" | "name" | "account";
  /** How many colon-separated parts of a name form its group. The default is 1. */
  nameDepth?: number;
  /** The first timestamp that does not count. The default is now. */
  asOf?: bigint;
}

export interface Total extends Balances<Decimal> {
  ledger: number;
  currency: string;
  scale: number;
  group: string;
  accountCount: bigint;
  balance: Decimal;
  /** For a service account or its code: the group in words. Not stable. */
  label?: string;
}

export interface EventQuery<L extends LedgerReference = number> {
  /** The `sequence` of the last event handled. The default starts at the beginning. */
  after?: bigint;
  account?: AccountReference;
  ledger?: L;
}

/** Views in events leave out what changes later: balances, hold state and refunded amount. */
export type BillingEvent = { sequence: bigint; timestamp: bigint } & (
  | { kind: "transfer_created" | "hold_expired"; transfer: TransferView }
  | { kind: "account_created" | "account_updated"; account: AccountView }
  | { kind: "unknown" }
);

export interface DecodedEventQuery<L extends LedgerReference = number> extends EventQuery<L> {
  /** Kinds, such as `hold.expired`, or families, such as `hold`. */
  kinds?: readonly string[];
  namePrefixes?: readonly string[];
}

/** A whole transaction, or a change of an account, stream, payout or deposit. */
export interface DecodedEvent {
  sequence: bigint;
  timestamp: bigint;
  /** Such as `transaction.created`. Later versions add kinds. */
  kind: string;
  /** Such as `transaction/UUID`. */
  subject: string;
  /** The whole event, as `decoded-event.schema.json` describes it. */
  data: Record<string, unknown>;
}
