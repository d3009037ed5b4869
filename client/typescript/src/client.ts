import { add } from "./amounts.js";
import * as methods from "./billing/methods.js";
import * as requests from "./billing/requests.js";
import type * as types from "./billing/types.js";
import { BooksClient } from "./books/client.js";
import { flag, present } from "./checks.js";
import { Edge } from "./edge/pay.js";
import { EdgeRoute } from "./edge/route.js";
import { applied } from "./errors.js";
import { follow } from "./events.js";
import { type Id, reference } from "./ids.js";
import type { TransferFilter } from "./ledger/types.js";
import * as lifecycle from "./lifecycle/methods.js";
import type {
  AccountStateChange,
  StatementPage,
  StatementQuery,
  TransactionRefund,
  TransactionRefundByKey,
} from "./lifecycle/types.js";
import type { CallOptions, EventOptions, PageOptions, ReadOptions } from "./options.js";
import { accountFilter, consistencyOf, Pages, transferFilter } from "./pages.js";
import type { PayoutQuery, PayoutView } from "./payouts/types.js";
import * as streams from "./streams/methods.js";
import type { StreamChange, StreamQuery, StreamResult, StreamView } from "./streams/types.js";
import { endpoint, type Unary } from "./transport/transport.js";
import * as wallets from "./wallets/methods.js";
import type { Wallet, WalletChange } from "./wallets/types.js";
import { CreateTransactionsRequest, type GetRequest } from "./wire/farthing/v1/billing.js";

const POLL = { size: 1000, waitMs: 2000 };
const SUMS = ["balance", "debitsPending", "debitsPosted", "creditsPending", "creditsPosted"] as const;

/**
 * A client of one cluster. Share it across the process, because it batches concurrent calls.
 *
 * Calls retry until their deadline and fail with a `FarthingError`. A batch has one result per item, in order.
 */
export class Client extends BooksClient {
  readonly #edges = new Map<string, EdgeRoute>();

  /** Opens up to 1,000 accounts. Repeating an item unchanged succeeds. */
  async openAccounts(accounts: readonly types.NewAccount[], options: CallOptions = {}): Promise<types.AccountResult[]> {
    const request = { accounts: requests.accounts(accounts, "accounts") };
    return accounts.length ? this.transport.request(methods.openAccounts, request, options, accounts.length) : [];
  }

  /** Changes the details or overdraft limits of up to 1,000 accounts. */
  async updateAccounts(
    updates: readonly types.AccountUpdate[],
    options: CallOptions = {},
  ): Promise<types.AccountResult[]> {
    const request = { updates: requests.updates(updates, "updates") };
    return updates.length ? this.transport.request(methods.updateAccounts, request, options, updates.length) : [];
  }

  /** Applies one transaction, or throws. A decline is a `DeclinedError`, and a reused key a `KeyConflictError`. */
  async transact(transaction: types.TransactionInput, options: CallOptions = {}): Promise<types.AppliedTransaction> {
    const result = present((await this.createTransactions([transaction], options))[0]);
    return applied(result) as types.AppliedTransaction;
  }

  /** Applies independent transactions: check each `ok`. The limits are 8,189 transactions plus legs, and 2 MiB. */
  async createTransactions(
    items: readonly types.TransactionInput[],
    options: CallOptions = {},
  ): Promise<types.TransactionResult[]> {
    const transactions = requests.transactions(items, "transactions");
    const count = transactions.length;
    if (count === 0) return [];
    let weight = count;
    for (const { legs } of transactions) {
      for (const leg of legs) weight += 1 + leg.fallbackAccounts.length + Number(leg.settle);
    }
    const bytes = CreateTransactionsRequest.encode({ transactions, includeTransfers: false }).finish();
    return await this.transport.call(methods.createTransactions, { bytes, count, weight, alone: false }, options);
  }

  /** Returns the results of the caller's keys. After `key_not_found`, a lost request can still be applied. */
  getTransactions(keys: readonly string[], options: ReadOptions = {}): Promise<types.TransactionResult[]> {
    return this.#get(methods.getTransactions, keys, options);
  }

  getAccounts(
    accounts: readonly types.AccountReference[],
    options: ReadOptions = {},
  ): Promise<(types.AccountView | undefined)[]> {
    return this.#get(methods.getAccounts, accounts, options);
  }

  getTransfers(ids: readonly Id[], options: ReadOptions = {}): Promise<(types.TransferView | undefined)[]> {
    return this.#get(methods.getTransfers, ids, options);
  }

  listAccounts(query: types.AccountQuery = {}, options: PageOptions = {}): Pages<types.AccountView> {
    const { namePrefix, metadata, ...filter } = query;
    const request = requests.accountQuery({ namePrefix, metadata }, "the query");
    request.filter = accountFilter(filter, "the query");
    return new Pages(options, (at) => this.transport.request(methods.listAccounts, { ...request, ...at }, options));
  }

  /** Lists transfers in log order. */
  listTransfers(query: types.TransferQuery = {}, options: PageOptions = {}): Pages<types.TransferView> {
    const { refundOf, metadata, ...filter } = query;
    const request = requests.transferQuery({ refundOf, metadata }, "the query");
    request.filter = transferFilter(filter);
    return new Pages(options, (at) => this.transport.request(methods.listTransfers, { ...request, ...at }, options));
  }

  /** Lists an account's open holds, newest first. */
  listHolds(account: types.AccountReference, options: PageOptions = {}): Pages<types.TransferView> {
    const request = { account: reference(account, "account") };
    return new Pages(options, (at) => this.transport.request(methods.listHolds, { ...request, ...at }, options));
  }

  /** Lists an account's balances after each change: a statement. */
  listBalances(
    query: TransferFilter & { account: types.AccountReference },
    options: PageOptions = {},
  ): Pages<types.BalanceChange> {
    const filter = transferFilter(query);
    return new Pages(options, (at) => this.transport.request(methods.listBalances, { filter, ...at }, options));
  }

  /** Lists partial totals: a group can appear on several pages. Use it when the groups may not fit in memory. */
  listTotals(query: types.TotalsQuery = {}, options: PageOptions = {}): Pages<types.Total> {
    const request = requests.totalsQuery(query, "the query");
    return new Pages(options, (at) => this.transport.request(methods.listTotals, { ...request, ...at }, options));
  }

  /** Totals balances at one point in the log, with one row per ledger and group. */
  async totals(query: types.TotalsQuery = {}, options: PageOptions = {}): Promise<types.Total[]> {
    const totals = new Map<string, types.Total>();
    for await (const row of this.listTotals(query, options)) {
      const key = `${row.ledger}/${row.group}`;
      const before = totals.get(key);
      if (before) {
        row.accountCount += before.accountCount;
        for (const field of SUMS) row[field] = add(row[field], before[field]);
      }
      totals.set(key, row);
    }
    return [...totals.values()];
  }

  /** Yields events in order, waiting for new ones and through outages. To resume, pass the last `sequence` as `after`. */
  events(
    { after, ...query }: types.EventQuery = {},
    options: EventOptions = {},
  ): AsyncGenerator<types.BillingEvent, never> {
    const request = () => requests.eventQuery({ afterSequence: after, ...POLL, ...query }, "the query");
    return follow(this.transport, methods.pollEvents, request, options);
  }

  /** Yields one event per transaction, with names, metadata and resulting balances. Otherwise like {@link events}. */
  decodedEvents(
    { after, ...query }: types.DecodedEventQuery = {},
    options: EventOptions = {},
  ): AsyncGenerator<types.DecodedEvent, never> {
    const request = () => requests.decodedEventQuery({ afterSequence: after, ...POLL, ...query }, "the query");
    return follow(this.transport, methods.pollDecodedEvents, request, options);
  }

  /** Grants or revokes credit, or sets a limit or alert. It throws like {@link transact}. */
  async changeWallet(change: WalletChange, options: CallOptions = {}): Promise<types.TransactionResult> {
    return applied(present((await this.changeWallets([change], options))[0]));
  }

  /** Applies up to 1,000 independent changes: check each `ok`. */
  async changeWallets(items: readonly WalletChange[], options: CallOptions = {}): Promise<types.TransactionResult[]> {
    const changes = wallets.changes(items, "changes");
    return changes.length ? this.transport.request(wallets.change, { changes }, options, changes.length) : [];
  }

  /** Returns an account's cash, grants, limits and alert. Each 200 spenders take a request with its own deadline. */
  async getWallet(account: types.AccountReference, options: ReadOptions = {}): Promise<Wallet | undefined> {
    const request = { account: reference(account, "account"), fromSpender: "", consistency: consistencyOf(options) };
    let wallet: Wallet | undefined;
    do {
      const page = await this.transport.request(wallets.get, request, options);
      if (!page) return undefined;
      const { nextSpender, ...view } = page;
      wallet?.limits.push(...view.limits);
      wallet ??= view;
      request.fromSpender = nextSpender;
    } while (request.fromSpender);
    return wallet;
  }

  /** Opens or changes a payment stream. It throws like {@link transact}. */
  async changeStream(change: StreamChange, options: CallOptions = {}): Promise<StreamResult> {
    return applied(present((await this.changeStreams([change], options))[0]));
  }

  /** Applies up to 1,000 independent changes: check each `ok`. */
  async changeStreams(items: readonly StreamChange[], options: CallOptions = {}): Promise<StreamResult[]> {
    const changes = streams.changes(items, "changes");
    return changes.length ? this.transport.request(streams.change, { changes }, options, changes.length) : [];
  }

  getStreams(ids: readonly Id[], options: ReadOptions = {}): Promise<(StreamView | undefined)[]> {
    return this.#get(streams.get, ids, options);
  }

  /** Lists streams, oldest first. */
  listStreams(query: StreamQuery = {}, options: Omit<PageOptions, "reversed"> = {}): Pages<StreamView> {
    const request = streams.query(query, "the query");
    return new Pages(options, (at) => this.transport.request(streams.list, { ...request, ...at }, options));
  }

  /** Freezes, unfreezes, closes or reopens an account. It throws like {@link transact}. */
  async changeAccountState(change: AccountStateChange, options: CallOptions = {}): Promise<types.TransactionResult> {
    const request = lifecycle.stateChange(change, "the change");
    return applied(present((await this.transport.request(lifecycle.changeAccountState, request, options))[0]));
  }

  /** Refunds what remains of every leg of a transaction. It throws like {@link transact}. */
  async refundTransaction(
    refund: TransactionRefund | TransactionRefundByKey,
    options: CallOptions = {},
  ): Promise<types.TransactionResult> {
    const request = lifecycle.refund(refund, "the refund");
    return applied(present((await this.transport.request(lifecycle.refundTransaction, request, options))[0]));
  }

  /** Lists an account's changes in a period. Each `page` also has the period's `summary`. */
  listStatement(query: StatementQuery, options: PageOptions = {}): Pages<types.BalanceChange, StatementPage> {
    const { postedOnly = false, ...filter } = query;
    const request = { filter: transferFilter(filter), postedOnly: flag(postedOnly, "postedOnly") };
    return new Pages(options, (at) => this.transport.request(lifecycle.listStatement, { ...request, ...at }, options));
  }

  /** Lists payouts, oldest first. The parts of a divided payout appear too. Start payouts with `Payouts`. */
  listPayouts(query: PayoutQuery = {}, options: PageOptions = {}): Pages<PayoutView> {
    const request = lifecycle.payoutQuery(query, "the query");
    return new Pages(options, (at) => this.transport.request(lifecycle.listPayouts, { ...request, ...at }, options));
  }

  /** Returns the caller's principal, such as `client/shop`. It is empty without TLS or an API key. */
  identify(options: CallOptions = {}): Promise<string> {
    return this.transport.request(methods.identify, {}, options);
  }

  /** Returns a handle for paying at an edge. The token is from `farthing edge allow`, as bytes or hexadecimal. */
  edge(address: string, token: string | Uint8Array = ""): Edge {
    this.transport.dialer.credentials.checkServer(address, "edge");
    const route = this.#edges.get(address) ?? new EdgeRoute(endpoint(address, "address"), this.transport);
    this.#edges.set(address, route);
    return new Edge(this.transport, route, token);
  }

  async #get<Reply, T>(
    method: Unary<GetRequest, Reply, T[]>,
    items: readonly Id[],
    options: ReadOptions,
  ): Promise<T[]> {
    const request = { references: requests.references(items, "references"), consistency: consistencyOf(options) };
    return items.length ? this.transport.request(method, request, options, items.length) : [];
  }
}
