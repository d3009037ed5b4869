/** Reports for the month end, and lookups for support staff. Text that does not apply to a row is empty. */

import type { Decimal } from "../amounts.js";
import type {
  AccountReference,
  DeclineCause,
  Metadata,
  TransactionResult,
  TransferView,
  Usage,
} from "../billing/types.js";
import type { LedgerReference } from "../ledger/types.js";
import type { PageOptions } from "../options.js";
import type { Page } from "../pages.js";
import type { AccountBalance, SpendingLimit } from "../wallets/types.js";

/**
 * A month (`2026-12`), a day (`2026-12-01`) or a local time (`2026-12-01T08:00`) in the report's time zone.
 * An instant is an RFC 3339 time with an offset, a `Date`, or a timestamp in nanoseconds.
 */
export type ReportTime = string | Date | bigint;

/** Which accounts a report covers, and how it groups them. Unset fields match all. */
export interface ReportAccounts<L extends LedgerReference = number> {
  /** An unknown account is `invalid`. */
  account?: AccountReference;
  namePrefix?: string;
  ledger?: L;
  code?: number;
  groupBy?: "ledger" | "code" | "name" | "account";
  /** How many colon-separated parts of a name form its group. The default is 1. */
  nameDepth?: number;
  /** A key of account metadata. An account that has it is grouped by its value. */
  accountKey?: string;
}

export interface ReportRange {
  /** Included. The default is the first transfer. */
  since?: ReportTime;
  /** A month or day is included in full, and any other time is excluded. The default is now. */
  until?: ReportTime;
  /** The default is the whole range. */
  period?: "hour" | "day" | "month";
  /** An IANA name, such as `Europe/Berlin`. The default is UTC. */
  timeZone?: string;
}

export interface ReportProgress {
  /** An estimate from 0 to 1. It is 1 on the last page. */
  fraction: number;
  /** The balances and transfers that the report has used so far. */
  rowsRead: bigint;
}

/** The rows of a period come together, so a page can have more than `pageSize`. */
export interface ReportOptions extends Omit<PageOptions, "reversed"> {
  /** Called for each page, even one without rows. */
  onProgress?: (progress: ReportProgress) => void;
}

/** Its rows are final. Its token carries the unfinished sums, and can have 3 MiB. */
export interface ReportPage<T> extends Page<T> {
  progress: ReportProgress;
}

export interface ReportPeriod {
  /** In local time, such as `2026-12` or `2026-12-01`. Empty for the whole range. */
  period: string;
  start: bigint;
  /** Excluded. */
  end: bigint;
}

export interface ReportGroup {
  ledger: number;
  currency: string;
  /** Empty when grouped by ledger. */
  group: string;
  /** When grouped by account. */
  accountId: string;
}

export interface PeriodQuery<L extends LedgerReference = number> {
  accounts?: ReportAccounts<L>;
  range?: ReportRange;
}

/** Posted amounts, including refunds: closingBalance = openingBalance + credits - debits. */
export interface PeriodRow extends ReportPeriod, ReportGroup {
  accountCount: bigint;
  openingBalance: Decimal;
  debits: Decimal;
  credits: Decimal;
  closingBalance: Decimal;
}

export interface LiabilityQuery<L extends LedgerReference = number> {
  /** Without an account, prefix or code: the accounts whose debits are limited. */
  accounts?: ReportAccounts<L>;
  /** The end of a month or day, or just before any other time. The default is now. */
  asOf?: ReportTime;
  timeZone?: string;
}

/** balance = cash + credit + expiredCredit + suspense + earnedByStreams - debt. Open holds change none of them. */
export interface LiabilityRow extends ReportGroup {
  accountCount: bigint;
  /** One account's debt does not reduce it. */
  cash: Decimal;
  /** Granted credit that had neither been spent nor ended. */
  credit: Decimal;
  /** Expired or revoked credit that had not left the wallets yet. */
  expiredCredit: Decimal;
  /** Money that waited in suspense accounts. It is owed to customers, like cash. */
  suspense: Decimal;
  /** What streams had earned and not yet paid to their payees. */
  earnedByStreams: Decimal;
  debt: Decimal;
  balance: Decimal;
}

export interface UsageQuery<L extends LedgerReference = number> {
  /** With one account and `byBookingTime`, the report is a summarised statement. */
  accounts?: ReportAccounts<L>;
  range?: ReportRange;
  byTransaction?: boolean;
  bySpender?: boolean;
  /** Groups by the first of a transfer's `spenders` that starts with this, such as `key:`. It implies `bySpender`. */
  spenderPrefix?: string;
  /** Ignores times of use. Set it for a statement. */
  byBookingTime?: boolean;
  /** Leaves out the quantities that a row's group was paid for. */
  onlyPaidQuantities?: boolean;
  /** Up to 4 keys of transaction metadata to group by. */
  metadataKeys?: readonly string[];
}

/**
 * A refund counts in the period in which it was booked, under the label, spender and metadata of its original.
 * It reduces the original's side, which can therefore be negative.
 */
export interface UsageRow extends ReportPeriod, ReportGroup {
  /** As in {@link TransferView}. */
  label: string;
  /** With `bySpender`. */
  spender: string;
  /** The requested keys that the transactions have. */
  metadata: Metadata;
  /** With `byTransaction`, as are `timestamp` and `description`. */
  transactionId: string;
  timestamp: bigint;
  description: string;
  /** Without refunds. */
  transactionCount: bigint;
  /** Net of refunds, as are `credits`. */
  debits: Decimal;
  credits: Decimal;
  refundedDebits: Decimal;
  refundedCredits: Decimal;
  /** Credits minus debits. */
  net: Decimal;
  /** The part of the row's charges that granted credit paid, net of refunds. */
  paidByCredit: Decimal;
  /** Sums, net of refunds. A transaction counts once in each row that has one of its transfers. */
  quantities: Record<string, bigint>;
  /** For one account: its opening balance plus the net amounts up to this row. Unset once a time of use has moved a transaction to another period. */
  balance: Decimal | undefined;
}

export interface UsagePage extends ReportPage<UsageRow> {
  /** For one account. It is the same on every page, as is `closingBalance`. */
  openingBalance: Decimal | undefined;
  closingBalance: Decimal | undefined;
}

export type JournalFormat = "csv" | "csv-raw" | "hledger";

export interface JournalQuery<L extends LedgerReference = number> {
  /** Each group is an account of the general ledger. Grouping by `ledger` stands for `name`. */
  accounts?: ReportAccounts<L>;
  /** Each period has one entry for each ledger. */
  range?: ReportRange;
  /** Start with an entry for the balances before the range. */
  includeOpening?: boolean;
  /** The default is that of the currency in ISO 4217, or else 2. It is capped at the ledger's scale. */
  decimals?: number;
}

/** A line is the change of its group's rounded balance, so rounding never accumulates. */
export interface JournalLine {
  /** The same for all lines of an entry, such as `978/2026-12`. */
  entry: string;
  /** The last local day of the period. An opening entry has the first. */
  date: string;
  ledger: number;
  currency: string;
  /** `account`, `debt`, `rounding`, or `other` for the accounts that the report does not cover. */
  kind: string;
  account: string;
  /** Either this or `credit` is zero. */
  debit: Decimal;
  credit: Decimal;
}

/** A plain transfer appears as a transaction with one leg. */
export interface TransactionView extends Usage {
  id: string;
  status: TransactionResult["status"];
  timestamp: bigint;
  /** Shown within the sender's key space and with the `support` permission, as is `client`. */
  key: string;
  client: string;
  description: string;
  metadata: Metadata;
  /** Those that the caller may read, in order. */
  legs: TransferView[];
  /** Unless the status is `ok`. */
  decline: DeclineView | undefined;
}

export interface KeyQuery {
  /** Of a transaction, an edge payment or a payout. */
  key: string;
  /** Its sender, such as `shop` or `client/shop`. The default is the caller or, with `support`, every client. */
  client?: string;
}

/** The uses of a key. Only a client in the sender's key space can safely send it again. */
export interface FoundTransactions {
  /** Several key spaces can use the same key. */
  transactions: TransactionView[];
  /** A sentence that says whose keys were searched. Not stable. */
  searched: string;
}

/** A charge or a hold, with all that followed it. Amounts have all the decimals of the ledger. */
export interface PaymentView extends Usage {
  /** Of its first transfer: the charge or the hold. A refund can name it. */
  id: string;
  status: "held" | "paid" | "partly_refunded" | "refunded" | "voided" | "expired" | "declined";
  /** Of its first step, as is `client`. Both are shown within the key space, and with the `support` permission. */
  key: string;
  client: string;
  /** Of its charge or settlement, or else of its hold, as is `metadata`. */
  description: string;
  metadata: Metadata;
  /** As in {@link TransferView}. */
  spenders?: string[];
  payerId: string;
  payerName: string;
  payeeId: string;
  payeeName: string;
  currency: string;
  /** What its hold reserved, also once it has ended. */
  held: Decimal;
  /** What was collected, before refunds. */
  charged: Decimal;
  /** The part of `charged` that granted credit paid. */
  paidByCredit: Decimal;
  /** The part of `charged` that went to `shares`, before refunds. */
  shared: Decimal;
  refunded: Decimal;
  /** The part of the cost that could not be collected. */
  shortfall: Decimal;
  /** The part of `charged` that became debt. */
  debt: Decimal;
  /** Those whose payee or recipient the caller may read. */
  shares: PaymentShare[];
  /** Oldest first, with at most 1,000 refunds. */
  timeline: PaymentStep[];
  /** If the status is `declined`. */
  decline: DeclineView | undefined;
}

export interface PaymentShare {
  accountId: string;
  accountName: string;
  amount: Decimal;
  /** What refunds have taken back. */
  refunded: Decimal;
}

export interface PaymentStep {
  kind: "held" | "charged" | "voided" | "expired" | "refunded" | "declined";
  timestamp: bigint;
  amount: Decimal;
  /** Empty for an expiry or a decline. */
  transferId: string;
  /** Shown as in {@link PaymentView}, as is `client`. */
  key: string;
  client: string;
  description: string;
}

export interface DeclineQuery {
  /** An unknown account is `invalid`. */
  account: AccountReference;
  range?: Omit<ReportRange, "period">;
}

/** A decline stored without details has no key, client, description, spender, amount or credit account. */
export interface DeclineView {
  transactionId: string;
  timestamp: bigint;
  status: TransactionResult["status"];
  /** The status in words. Not stable. */
  reason: string;
  /** Unset if the status says it all. */
  cause?: DeclineCause;
  key: string;
  client: string;
  description: string;
  spender: string;
  /** This and the accounts are those of the declined leg, if the caller may read it. Unset for `"all"`. */
  amount: Decimal | undefined;
  currency: string;
  debitAccountId: string;
  debitAccountName: string;
  creditAccountId: string;
  creditAccountName: string;
  /** Of the debit account at that time. */
  balance: AccountBalance | undefined;
  /** The limit that caused `exceeds_credits`, if one did. */
  exceededLimit: SpendingLimit | undefined;
}
