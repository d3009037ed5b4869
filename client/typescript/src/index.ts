/** Client for the Farthing ledger. Start with {@link Client}. */

export { ALL, type Decimal, formatUnits, parseUnits } from "./amounts.js";
export type * from "./billing/types.js";
export type * from "./books/types.js";
export { Client } from "./client.js";
export { datedKey } from "./dated.js";
export type { Edge, Paid, Receipt } from "./edge/pay.js";
export { Payment } from "./edge/payment.js";
export type * from "./edge/types.js";
export {
  ArchivedError,
  DeclinedError,
  type ErrorKind,
  FarthingError,
  KeyConflictError,
  UnknownOutcomeError,
} from "./errors.js";
export { formatId, type Id, newId, parseId } from "./ids.js";
export { jsonReplacer } from "./json.js";
export type * from "./ledger/types.js";
export type * from "./lifecycle/types.js";
export {
  AlreadyMeteredError,
  type CallCost,
  type Metered,
  type MeteredCall,
  type MeterTerms,
  UnsettledError,
} from "./meter.js";
export type * from "./options.js";
export type { Page, Pages } from "./pages.js";
export { Payouts } from "./payouts/client.js";
export type * from "./payouts/types.js";
export type * from "./streams/types.js";
export type * from "./wallets/types.js";
