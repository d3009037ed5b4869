import type { Decimal } from "../amounts.js";
import type { AccountReference, Details } from "../billing/types.js";
import type { Id } from "../ids.js";

export interface NewGrant {
  /** It pays for the credit, and by default gets back what is not used. */
  fromAccount: AccountReference;
  amount: Decimal;
  /** Nanoseconds since the epoch. Without this or `expiresInS`, the grant never expires. */
  expiresAt?: bigint;
  /** They count from its start. */
  expiresInS?: number;
  /** It is booked now, and can be spent from this time. A `bigint` is nanoseconds since the epoch. */
  startsAt?: Date | bigint;
  /** 0 to 100, and 50 by default. Lower numbers are spent first. */
  priority?: number;
  /** What it may pay: an account, or a name prefix that ends with punctuation, such as `revenue:`. This or `payees` is required. */
  payee?: AccountReference;
  /** Further accounts and prefixes that it may pay: at most 8 with `payee`. */
  payees?: readonly AccountReference[];
  /** For sold credit: the account that receives what expires or is revoked. Only such a grant can be refunded. */
  remainderTo?: AccountReference;
  /** It receives the amount, as cash, if the wallet cannot take the grant. */
  suspenseAccount?: AccountReference;
}

export interface LimitChange {
  period: "hour" | "day" | "week" | "month" | "lifetime";
  /** A label, or a client such as `client/agent`. The default is the account's own limit. */
  spender?: string;
  /** `"unlimited"` removes the limit. With `spent` or `thresholds`, leave it out to keep it. */
  amount?: Decimal | "unlimited";
  /** Sets the counter of the current window: `"0"` resets it. The default keeps it. */
  spent?: Decimal;
  /** Up to 8 percentages of the amount, from 1 to 100, that each emit an event. `[]` removes them. The default keeps them. */
  thresholds?: readonly number[];
  /** The start of any one window, in nanoseconds since the epoch. The default follows the calendar. */
  anchor?: bigint;
  /** In place of `anchor`: an RFC 3339 time, such as `2026-03-01T00:00:00+09:00`. */
  zonedAnchor?: string;
  /** -840 to 840. The default is the offset of `zonedAnchor`. */
  utcOffsetMinutes?: number;
}

/** An alert follows posted funds plus the overdraft limit, whatever holds reserve. */
export interface AlertChange {
  /** `"0"` removes the alert. */
  below: Decimal;
  /** Funds must reach this before the next event. The default is the threshold. */
  rearmAt?: Decimal;
}

/** One action under an idempotency key. A grant's id is the transfer id of its result. */
export type WalletChange = { key: string } & (
  | ({ account: AccountReference; grant: NewGrant } & Details)
  | ({ account?: AccountReference; revoke: Id } & Details)
  | { account: AccountReference; limit: LimitChange }
  | { account: AccountReference; alert: AlertChange }
);

export interface Grant {
  id: string;
  amount: Decimal;
  /** Neither spent nor held. */
  remaining: Decimal;
  held: Decimal;
  /** Zero means never. */
  expiresAt: bigint;
  /** Unset if it started when it was granted. */
  startsAt?: bigint;
  priority: number;
  /** Empty unless it may pay exactly one account. */
  payeeId: string;
  /** All that it may pay: account ids and name prefixes. Unset if it may pay any account. */
  payees?: string[];
  /** Unset if the remainder returns to the account that funded the grant. */
  remainderToId?: string;
}

export interface SpendingLimit {
  /** Empty for the account's own limit. */
  spender: string;
  period: string;
  amount: Decimal;
  /** Spent or held in the current window. */
  spent: Decimal;
  remaining: Decimal;
  /** Zero means never. */
  resetsAt: bigint;
  /** The percentages of `amount` at which it emits an event, in ascending order. */
  thresholds: number[];
}

export interface Wallet {
  accountId: string;
  name: string;
  currency: string;
  /** The balance without credit and holds. It is negative in debt. */
  cash: Decimal;
  /** Credit that has started, and is neither held nor expired. */
  credit: Decimal;
  /** In spending order. */
  grants: Grant[];
  limits: SpendingLimit[];
  alert: (AlertChange & { rearmAt: Decimal; isLow: boolean }) | undefined;
}

export interface AccountBalance {
  accountId: string;
  name: string;
  /** It includes granted credit. */
  balance: Decimal;
  /** The part of it that open holds reserve. */
  held: Decimal;
}

/** What a transfer did beyond moving cash. */
export interface Draw {
  creditAmount: Decimal;
  /** How much less it moved than was asked for. */
  shortfall: Decimal;
  debt: Decimal;
  /** The grants of `creditAmount`, in spending order. Unset without any, or if the caller may not read the wallet. */
  grants?: GrantPart[];
}

export interface GrantPart {
  grantId: string;
  amount: Decimal;
}
