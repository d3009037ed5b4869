import { transactionResult } from "../billing/methods.js";
import { knownFields, object } from "../checks.js";
import { DeclinedError, invalid, KeyConflictError } from "../errors.js";
import { formatId, type Id } from "../ids.js";
import type { LedgerReference } from "../ledger/types.js";
import type { CallOptions, PageOptions } from "../options.js";
import { Pages } from "../pages.js";
import { Batcher, newBudget, type Part } from "../transport/batcher.js";
import { TransactionResult } from "../wire/farthing/v1/billing.js";
import { Gateway } from "./gateway.js";
import * as methods from "./methods.js";
import type { NewPayout, Payout, PayoutQuery, PayoutSummary, PayoutsOptions } from "./types.js";

const OPTIONS = new Set(["gateway", "apiKey", "ca", "deadlineMs", "queueBytes"]);

function part(call: methods.Call): Part {
  return { bytes: Buffer.from(JSON.stringify(call)), count: 1, weight: 1, alone: true };
}

/** Starts and follows payouts through an HTTP gateway, with the retries and errors of `Client`. */
export class Payouts {
  readonly #gateway;
  readonly #budget;
  readonly #queues;

  /** Checks the options. The first call connects. */
  constructor(options: PayoutsOptions) {
    knownFields(options, "the options", OPTIONS);
    this.#gateway = new Gateway(options);
    this.#budget = newBudget(options);
    // The HTTP agent connects on demand, so the route is always ready.
    const route = { endpoints: [this.#gateway.url], current: () => this.#gateway, connect: () => Promise.resolve() };
    this.#queues = {
      write: new Batcher(methods.write, route, this.#budget),
      get: new Batcher(methods.get, route, this.#budget),
      list: new Batcher(methods.list, route, this.#budget),
    };
  }

  /** Reserves the funds and starts a payout, once per key. The result of a `DeclinedError` has only a status and a cause. */
  async create(payout: NewPayout, options: CallOptions = {}): Promise<Payout> {
    const { key, ...fields } = object(payout, "the payout");
    if (typeof key !== "string" || !/^[!-~]{1,255}$/.test(key)) {
      throw invalid("key must have 1 to 255 visible ASCII characters");
    }
    const headers = { "idempotency-key": key, "content-type": "application/json" };
    const body = JSON.stringify(methods.newPayout(fields, "the payout"));
    return this.#write({ method: "POST", path: "", headers, body, reference: key }, options);
  }

  /** Returns a payout of this client's key space. */
  async get(id: Id, options: CallOptions = {}): Promise<Payout | undefined> {
    return this.#queues.get.call(part({ method: "GET", path: `/${formatId(id)}` }), options);
  }

  /** Cancels a payout and releases its funds. Once it is sent, this is declined with `not_cancellable`. */
  async cancel(id: Id, options: CallOptions = {}): Promise<Payout> {
    const reference = formatId(id);
    return this.#write({ method: "POST", path: `/${reference}/cancel`, reference }, options);
  }

  /** Lists the payouts of this client's key space, oldest first. A page has at most 250. */
  list(query: PayoutQuery<LedgerReference> = {}, options: Omit<PageOptions, "consistency"> = {}): Pages<PayoutSummary> {
    const filter = methods.query(query, "the query");
    return new Pages(options, ({ page }) => {
      const search = new URLSearchParams({ order: page.reversed ? "desc" : "asc" });
      for (const [name, value] of Object.entries({ ...filter, limit: page.size, cursor: page.token })) {
        if (value) search.set(name, `${value}`);
      }
      return this.#queues.list.call(part({ method: "GET", path: `?${search}` }), options);
    });
  }

  /** Closes the connections and fails unfinished calls. A write in flight ends with `unknown_outcome`. */
  close(): void {
    this.#budget.closed = true;
    for (const queue of Object.values(this.#queues)) queue.close();
    this.#gateway.close();
  }

  async #write(call: methods.Call, options: CallOptions): Promise<Payout> {
    const result = await this.#queues.write.call(part(call), options);
    if ("id" in result) return result;
    if (result.declined === "key_conflict") throw new KeyConflictError();
    const decline = TransactionResult.create({ status: result.declined, cause: result.cause });
    throw new DeclinedError(transactionResult(decline, 0n), "payout");
  }
}
