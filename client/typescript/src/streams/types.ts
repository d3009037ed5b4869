import type { Decimal } from "../amounts.js";
import type { AccountReference, TransactionResult } from "../billing/types.js";
import type { Id } from "../ids.js";
import type { LedgerReference } from "../ledger/types.js";

/** One action under an idempotency key. A `rate` is an amount per second. */
export type StreamChange = { key: string } & (
  | { action: "open"; payer: AccountReference; payee: AccountReference; amount: Decimal; rate: Decimal }
  | { action: "top_up"; streamId: Id; amount: Decimal }
  | { action: "set_rate"; streamId: Id; rate: Decimal }
  | { action: "pause" | "resume" | "settle" | "close"; streamId: Id }
);

export interface StreamResult extends TransactionResult {
  streamId: string;
  /** What this change paid to the payee. */
  paid: Decimal;
  /** What this change returned to the payer. */
  refunded: Decimal;
  scale: number;
  /** The stream as it is now, if the caller may read it. */
  stream: StreamView | undefined;
}

export type StreamState = "running" | "dry" | "paused" | "closed";

/** `funded` is the sum of `paid`, `due`, `remaining` and `refunded`. Times are nanoseconds since the epoch. */
export interface StreamView {
  id: string;
  payerId: string;
  payerName: string;
  payeeId: string;
  payeeName: string;
  ledger: number;
  currency: string;
  scale: number;
  state: StreamState;
  rate: Decimal;
  funded: Decimal;
  paid: Decimal;
  /** Accrued to the payee and not yet transferred. */
  due: Decimal;
  /** What closing would refund. */
  remaining: Decimal;
  refunded: Decimal;
  /** Earned beyond the funding. A top-up covers this first. */
  arrears: Decimal;
  runsDryAt?: bigint;
  asOf: bigint;
}

export interface StreamQuery<L extends LedgerReference = number> {
  /** The payer or payee. */
  account?: AccountReference;
  state?: StreamState;
  ledger?: L;
}
