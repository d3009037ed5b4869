import { bigInteger, flag, integer, listOf, message, present } from "../checks.js";
import { type Id, uuid } from "../ids.js";
import type { CallOptions, ClientOptions, PageOptions, ReadOptions } from "../options.js";
import { accountFilter, consistencyOf, Pages, transferFilter } from "../pages.js";
import { ITEMS_MAX } from "../transport/batcher.js";
import { Transport } from "../transport/transport.js";
import * as wire from "../wire/farthing/v1/ledgers.js";
import * as methods from "./methods.js";
import { packAccounts, packTransfers } from "./packed.js";
import type * as types from "./types.js";

const ledgerList = listOf(message(wire.Ledger, {}), ITEMS_MAX);

/** The calls that use ids and minor units. A batch has at most 8,189 items and one result for each, in order. */
export class LedgerClient {
  protected readonly transport: Transport;

  /** Checks the options. The first call connects. */
  constructor(options: ClientOptions) {
    this.transport = new Transport(options);
  }

  /** Closes the connections and fails unfinished calls. A write in flight ends with `unknown_outcome`. */
  close(): void {
    this.transport.close();
  }

  async createLedgers(
    ledgers: readonly types.Ledger[],
    options: CallOptions = {},
  ): Promise<types.Outcome<types.LedgerStatus>[]> {
    const request = { ledgers: ledgerList(ledgers, "ledgers") };
    // The scale is permanent, so it has no default.
    for (const { scale } of ledgers) integer(scale, "scale");
    return ledgers.length ? this.transport.request(methods.createLedgers, request, options, ledgers.length) : [];
  }

  async lookupLedgers(numbers: readonly number[], options: ReadOptions = {}): Promise<(types.Ledger | undefined)[]> {
    const request = wire.LookupLedgersRequest.create({
      numbers: listOf(integer, ITEMS_MAX)(numbers, "numbers"),
      consistency: consistencyOf(options),
    });
    return numbers.length ? (await this.transport.request(methods.lookupLedgers, request, options)).items : [];
  }

  listLedgers(options: Omit<PageOptions, "reversed"> = {}): Pages<types.Ledger> {
    return new Pages(options, async ({ page, consistency }) => {
      const request = { numbers: [], consistency, pageSize: page.size, pageToken: page.token };
      const { items, nextToken } = await this.transport.request(methods.lookupLedgers, request, options);
      return { items: items.map((ledger) => present(ledger)), nextToken };
    });
  }

  async createAccounts(
    accounts: readonly types.AccountInput[],
    options: CallOptions = {},
  ): Promise<types.Outcome<types.AccountStatus>[]> {
    const part = packAccounts(accounts);
    return part.count ? await this.transport.call(methods.createAccounts, part, options) : [];
  }

  /** Applies transfers in order. A declined transfer does not throw: check each `ok`. */
  async createTransfers(
    transfers: readonly types.TransferInput[],
    options: CallOptions = {},
  ): Promise<types.Outcome[]> {
    const part = packTransfers(transfers);
    return part.count ? await this.transport.call(methods.createTransfers, part, options) : [];
  }

  lookupAccounts(ids: readonly Id[], options: ReadOptions = {}): Promise<(types.Account | undefined)[]> {
    return methods.lookupAccounts(this.transport, ids, options);
  }

  lookupTransfers(ids: readonly Id[], options: ReadOptions = {}): Promise<(types.Transfer | undefined)[]> {
    return methods.lookupTransfers(this.transport, ids, options);
  }

  /** Returns an account's balances at a timestamp, or now, if it existed then. */
  async balanceAt(account: Id, timestamp = 0n, options: ReadOptions = {}): Promise<types.Balances | undefined> {
    const request = {
      accountId: uuid(account, "account"),
      timestamp: bigInteger(timestamp, "timestamp"),
      consistency: consistencyOf(options),
    };
    return this.transport.request(methods.balanceAt, request, options);
  }

  /** Sums an account's posted transfers. Add up rows that have the same period and code. */
  sumTransfers(query: types.SumQuery, options: PageOptions = {}): Pages<types.Sum> {
    const { byCode = false, periodS = 0, ...filter } = query;
    const request = {
      filter: transferFilter(filter),
      byCode: flag(byCode, "byCode"),
      periodS: integer(periodS, "periodS"),
    };
    return new Pages(options, (at) => this.transport.request(methods.sumTransfers, { ...request, ...at }, options));
  }

  /** Lists accounts in creation order. */
  queryAccounts(query: types.AccountFilter = {}, options: PageOptions = {}): Pages<types.Account> {
    const filter = accountFilter(query, "the filter");
    return new Pages(options, (at) => this.transport.request(methods.queryAccounts, { filter, ...at }, options));
  }

  /** Lists transfers in log order. */
  queryTransfers(query: types.TransferFilter = {}, options: PageOptions = {}): Pages<types.Transfer> {
    const filter = transferFilter(query);
    return new Pages(options, (at) => this.transport.request(methods.queryTransfers, { filter, ...at }, options));
  }
}
