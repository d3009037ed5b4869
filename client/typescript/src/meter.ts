/** Meters a call: holds an estimate, runs the work, and settles its cost. */

import { randomBytes } from "node:crypto";
import type { Decimal } from "./amounts.js";
import * as requests from "./billing/requests.js";
import type {
  AccountReference,
  AppliedTransaction,
  Details,
  Quantities,
  Share,
  TransactionResult,
} from "./billing/types.js";
import type { PaymentView } from "./books/types.js";
import { flag, knownFields, text } from "./checks.js";
import { applied, checkSignal, DeclinedError, FarthingError, invalid } from "./errors.js";
import type { CallOptions, ClientOptions } from "./options.js";
import type * as wire from "./wire/farthing/v1/billing.js";

/** A key has 255 bytes, and `:cost` or `:void` takes five. */
const KEY_BYTES_MAX = 250;
const TIMEOUT_S = 600;
const SHARES_MAX = 16;
/** The limit of background settlements, and of the failures that are kept for `flush`. */
const QUEUE_MAX = 1024;

export interface MeterTerms extends Details {
  /** Identifies the call, in 1 to 250 bytes that do not end in `:cost` or `:void`. The work runs at most once for it. */
  key: string;
  debitAccount: AccountReference;
  creditAccount: AccountReference;
  /** The amount to hold. The cost may exceed it. */
  estimate: Decimal;
  /** Up to 16 parts of the cost that the credit account passes on. */
  shares?: readonly Share[];
  /** The labels whose spending limits apply. */
  spenders?: readonly string[];
  /** When the hold expires: 600 by default. A later settlement still bills. */
  timeoutS?: number;
  /** Return after the work, and settle in a queue. Call `flush` before `close`. */
  background?: boolean;
}

export interface MeteredCall {
  /** Records the cost so far, and sends nothing. The last one counts. It throws `invalid` for bad input. */
  charge(cost: Decimal, quantities?: Quantities): void;
  /** The `signal` of the options. Pass it on, because the call ends only when the work does. */
  readonly signal: AbortSignal | undefined;
}

export interface Metered<T> {
  /** What the work returned. */
  value: T;
  /** Its first movement has any shortfall in `draw`. Unset with `background`. */
  settlement: AppliedTransaction | undefined;
}

export interface CallCost {
  /** The key of the metered call. */
  key: string;
  cost: Decimal;
  shares?: readonly Share[];
  quantities?: Quantities;
  /** As in a transaction. */
  usedAt?: Date | bigint;
}

/** Another attempt has used the key, so the work did not run. */
export class AlreadyMeteredError extends FarthingError {
  override name = "AlreadyMeteredError";

  constructor(
    readonly key: string,
    /** That attempt's payment, whose status is `held`, `paid` or another. Unset if it could not be read. */
    readonly payment: PaymentView | undefined,
  ) {
    super("already_metered", `call ${JSON.stringify(key)} was already metered`);
  }
}

/** A settlement was refused, was declined or still failed at its deadline. Store `call`, and pass it to `settleCall`. */
export class UnsettledError extends FarthingError {
  override name = "UnsettledError";

  constructor(
    readonly call: CallCost,
    override readonly cause: FarthingError,
  ) {
    super("unsettled", `call ${JSON.stringify(call.key)} is not settled at ${call.cost}: ${cause.message}`);
  }
}

/** The edge's ticket for a hold. It is `undefined` if the ledger has the hold, so that the edge is skipped. */
export type Ticket = Uint8Array | undefined;
export const UNKNOWN_TICKET = new Uint8Array();

/** The outcome of a hold, settlement or void. Only one that an edge decided has a ticket, which may be empty. */
export interface Step {
  result: TransactionResult;
  ticket?: Ticket;
  payment?: PaymentView | undefined;
}

/** What metering needs from its client. */
interface Calls {
  send(transaction: wire.Transaction, ticket: Ticket, options: CallOptions): Promise<Step>;
  ownPayment(key: string, options: CallOptions): Promise<PaymentView | undefined>;
}

const TERMS = new Set([
  "key",
  "debitAccount",
  "creditAccount",
  "estimate",
  "shares",
  "spenders",
  "timeoutS",
  "background",
  "description",
  "metadata",
]);
const COST = new Set(["key", "cost", "shares", "quantities", "usedAt"]);

function callKey(value: unknown): string {
  const key = text(value, "key");
  // Its hold would use up the key that ends another call.
  if (/:(cost|void)$/.test(key)) throw invalid("the key of a metered call must not end in :cost or :void");
  if (key && Buffer.byteLength(key) <= KEY_BYTES_MAX) return key;
  throw invalid(`the key of a metered call must have 1 to ${KEY_BYTES_MAX} bytes`);
}

function hold(terms: MeterTerms): wire.Transaction {
  const { key, debitAccount, creditAccount, estimate, shares = [], timeoutS = TIMEOUT_S } = terms;
  // The node sees the shares only after the work has run.
  settlement({ key, cost: "0", shares });
  if (
    shares.length > SHARES_MAX ||
    shares.some(({ percent = "0" }) => Number(percent) > 100 || /\.\d{6}0*[1-9]/.test(percent))
  ) {
    throw invalid(`a call has up to ${SHARES_MAX} shares, and a percent is at most 100, with up to six decimals`);
  }
  const { spenders, description, metadata } = terms;
  const legs = [{ kind: "hold", debitAccount, creditAccount, amount: estimate, timeoutS }];
  const built = requests.transaction({ key, legs, spenders, description, metadata }, "the call");
  return { ...built, nonce: randomBytes(8).readBigUInt64LE() || 1n };
}

function settlement({ key, cost, shares, quantities, usedAt }: CallCost): wire.Transaction {
  const legs = [{ kind: "settle", originalKey: key, amount: cost, shares }];
  return requests.transaction({ key: `${callKey(key)}:cost`, legs, quantities, usedAt }, "the call");
}

/** A client's metered calls and their queue. */
export class Meter {
  readonly #running = new Set<Promise<unknown>>();
  readonly #waiting: (() => void)[] = [];
  readonly #failures: UnsettledError[] = [];
  #queued = 0;

  constructor(
    private readonly calls: Calls,
    private readonly onUnsettled: ClientOptions["onUnsettled"],
  ) {
    if (onUnsettled !== undefined && typeof onUnsettled !== "function") throw invalid("onUnsettled must be a function");
  }

  async run<T>(terms: MeterTerms, work: (call: MeteredCall) => T, options: CallOptions): Promise<Metered<Awaited<T>>> {
    knownFields(terms, "the call", TERMS);
    if (typeof work !== "function") throw invalid("the work must be a function");
    const background = flag(terms.background ?? false, "background");
    const transaction = hold(terms);
    const { key } = terms;
    const shares = (terms.shares ?? []).map((share) => ({ ...share }));
    // Cancellation must not reach the settlement or void.
    const { signal, ...ending } = options;
    const ticket = await this.#hold(transaction, options);

    let recorded: CallCost | undefined;
    let hasEnded = false;
    const charge = (cost: Decimal, quantities: Quantities = {}) => {
      if (hasEnded) throw invalid(`call ${JSON.stringify(key)} has ended, so this charge is not billed`);
      settlement({ key, cost, quantities });
      recorded = { key, cost, shares, quantities: { ...quantities } };
    };
    let value: Awaited<T>;
    try {
      checkSignal(signal);
      value = await work({ charge, signal });
      if (!recorded) checkSignal(signal);
    } catch (error) {
      hasEnded = true;
      const end = () => this.#end(key, recorded, ticket, ending);
      await (background ? this.#enqueue(end) : this.#track(end()));
      throw error;
    }
    hasEnded = true;
    if (!recorded) throw invalid(`call ${JSON.stringify(key)} ended without a charge, and its hold stays open`);
    if (!background) return { value, settlement: await this.#track(this.settle(recorded, ticket, ending)) };
    await this.#enqueue(() => this.#end(key, recorded, ticket, ending));
    return { value, settlement: undefined };
  }

  async settle(call: CallCost, ticket: Ticket, options: CallOptions): Promise<AppliedTransaction> {
    knownFields(call, "the call", COST);
    const transaction = settlement(call);
    try {
      return applied((await this.calls.send(transaction, ticket, options)).result) as AppliedTransaction;
    } catch (error) {
      throw error instanceof FarthingError ? new UnsettledError(call, error) : error;
    }
  }

  async void(key: string, ticket: Ticket, options: CallOptions): Promise<void> {
    const legs = [{ kind: "void", originalKey: key }];
    const transaction = requests.transaction({ key: `${callKey(key)}:void`, legs }, "the call");
    try {
      applied((await this.calls.send(transaction, ticket, options)).result);
    } catch (error) {
      if (!(error instanceof DeclinedError && error.reason === "pending_transfer_expired")) throw error;
    }
  }

  async flush(): Promise<void> {
    await Promise.allSettled(this.#running);
    const failure = this.#failures.shift();
    if (failure) throw failure;
  }

  async #hold(transaction: wire.Transaction, options: CallOptions): Promise<Ticket> {
    const { key } = transaction;
    const { result, ticket, payment } = await this.calls.send(transaction, UNKNOWN_TICKET, options);
    if (result.status === "key_conflict") {
      // The caller must learn that the key is used, even if the lookup fails.
      const first = ticket ? payment : await this.calls.ownPayment(key, options).catch(() => undefined);
      throw new AlreadyMeteredError(key, first);
    }
    applied(result);
    return ticket;
  }

  /** Settles or voids a call whose caller cannot be given the failure. It never throws. */
  async #end(key: string, call: CallCost | undefined, ticket: Ticket, options: CallOptions): Promise<void> {
    try {
      await (call ? this.settle(call, ticket, options) : this.void(key, ticket, options));
    } catch (error) {
      if (error instanceof UnsettledError) await this.#report(error);
      else console.error("farthing: a metered call did not end, and its hold will expire:", key, error);
    }
  }

  async #report(error: UnsettledError): Promise<void> {
    try {
      if (this.onUnsettled) return void (await this.onUnsettled(error));
    } catch (failure) {
      console.error("farthing: onUnsettled failed:", failure);
    }
    console.error("farthing:", error);
    if (this.#failures.length < QUEUE_MAX) this.#failures.push(error);
  }

  /** Returns once the job has a slot in the queue. */
  #enqueue(job: () => Promise<void>): Promise<void> {
    const slot =
      this.#queued++ < QUEUE_MAX ? Promise.resolve() : new Promise<void>((resolve) => this.#waiting.push(resolve));
    const release = () => {
      this.#queued--;
      this.#waiting.shift()?.();
    };
    void this.#track(slot.then(job).finally(release));
    return slot;
  }

  #track<T>(running: Promise<T>): Promise<T> {
    this.#running.add(running);
    return running.finally(() => this.#running.delete(running));
  }
}
