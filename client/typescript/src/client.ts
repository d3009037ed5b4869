import { add } from "./amounts.js";
import * as methods from "./billing/methods.js";
import * as requests from "./billing/requests.js";
import type * as types from "./billing/types.js";
import { BooksClient } from "./books/client.js";
import type { PaymentView } from "./books/types.js";
import { flag, present } from "./checks.js";
import * as edgeMethods from "./edge/methods.js";
import { Edge } from "./edge/pay.js";
import { EdgeRoute } from "./edge/route.js";
import { applied, hasKind, invalid, UnknownOutcomeError } from "./errors.js";
import { follow } from "./events.js";
import { type Id, reference } from "./ids.js";
import type { LedgerReference } from "./ledger/types.js";
import * as lifecycle from "./lifecycle/methods.js";
import type {
  AccountStateChange,
  StatementPage,
  StatementQuery,
  TransactionRefund,
  TransactionRefundByKey,
} from "./lifecycle/types.js";
import {
  type CallCost,
  Meter,
  type Metered,
  type MeteredCall,
  type MeterTerms,
  type Step,
  type Ticket,
  UNKNOWN_TICKET,
} from "./meter.js";
import type { CallOptions, ClientOptions, EventOptions, PageOptions, ReadOptions } from "./options.js";
import { accountFilter, consistencyOf, Pages, transferFilter } from "./pages.js";
import type { PayoutQuery, PayoutView } from "./payouts/types.js";
import { hasCurrency } from "./resolver.js";
import * as streams from "./streams/methods.js";
import type { StreamChange, StreamQuery, StreamResult, StreamView } from "./streams/types.js";
import { endpoint, type Unary } from "./transport/transport.js";
import * as wallets from "./wallets/methods.js";
import type { Wallet, WalletChange } from "./wallets/types.js";
import { CreateTransactionsRequest, type GetRequest, type Transaction } from "./wire/farthing/v1/billing.js";

const POLL = { size: 1000, waitMs: 2000 };
const SUMS = ["balance", "debitsPending", "debitsPosted", "creditsPending", "creditsPosted"] as const;

/**
 * A client of one cluster. Share it across the process, because it batches concurrent calls.
 *
 * Most applications need five calls:
 *
 * - {@link Client.openAccounts} opens accounts and wallets by name, on a ledger from `createLedgers`.
 * - {@link Client.meter} bills a call whose cost is known only afterwards.
 * - {@link Client.transact} moves money under an idempotency key: a transfer, hold, capture, settlement, void or refund.
 * - {@link Client.getWallet} reads a wallet's cash, credit and limits.
 * - {@link Client.getAccounts} reads balances and what is available.
 *
 * ```ts
 * await client.openAccounts([
 *   { name: "revenue", ledger: "USD" },
 *   { name: "users:42", ledger: "USD", overdraftLimit: "0" },
 * ]);
 * // Once the wallet has funds, bill a call. This throws a `DeclinedError` if the wallet cannot cover the estimate.
 * const terms = { key: "call-1", debitAccount: "users:42", creditAccount: "revenue", estimate: "0.005" };
 * await client.meter(terms, async (call) => call.charge("0.0032", { input_tokens: 12 }));
 * ```
 *
 * Calls retry until their deadline and fail with a `FarthingError`. A batch has one result per item, in order.
 */
export class Client extends BooksClient {
  readonly #edges = new Map<string, EdgeRoute>();
  readonly #meter: Meter;
  readonly #meteringEdge: EdgeRoute | undefined;

  /** Checks the options. The first call connects. */
  constructor(options: ClientOptions) {
    super(options);
    if (options.meteringEdge !== undefined) {
      if (options.apiKey)
        throw invalid("meteringEdge cannot be used with apiKey: an edge identifies callers by certificate");
      this.#meteringEdge = this.#edgeRoute(endpoint(options.meteringEdge, "meteringEdge"));
    }
    const send = this.#meterStep.bind(this);
    this.#meter = new Meter({ send, ownPayment: (key, call) => this.#ownPayment(key, call) }, options.onUnsettled);
  }

  /**
   * Holds an estimate, runs the work, and settles the cost that the work last passed to `call.charge`, also if it then
   * throws. Without a cost, failure or cancellation voids the hold, and success is `invalid` and leaves it open.
   *
   * The work does not run after a `DeclinedError`, an `AlreadyMeteredError` or any other failure of the hold.
   * A failed settlement is an `UnsettledError`. The deadline applies to the hold and to the settlement, not to the work.
   */
  meter<T>(terms: MeterTerms, work: (call: MeteredCall) => T, options: CallOptions = {}): Promise<Metered<Awaited<T>>> {
    return this.#meter.run(terms, work, options);
  }

  /** Settles a metered call, for example after a crash, or throws an `UnsettledError`. It is safe to repeat unchanged. */
  settleCall(call: CallCost, options: CallOptions = {}): Promise<types.AppliedTransaction> {
    return this.#meter.settle(call, UNKNOWN_TICKET, options);
  }

  /** Releases the hold of a metered call. It is safe to repeat, and succeeds if the hold has expired. */
  voidCall(key: string, options: CallOptions = {}): Promise<void> {
    return this.#meter.void(key, UNKNOWN_TICKET, options);
  }

  /**
   * Waits for the settlements and voids of the metered calls that have ended. Call it before `close`.
   * It throws the oldest `UnsettledError` that `onUnsettled` did not take. Call it again for the next; the client keeps 1,024.
   */
  flush(): Promise<void> {
    return this.#meter.flush();
  }

  /** Opens up to 1,000 accounts or wallets: check each `ok`. Repeating an item unchanged succeeds. */
  async openAccounts(
    accounts: readonly types.NewAccount<LedgerReference>[],
    options: CallOptions = {},
  ): Promise<types.AccountResult[]> {
    const request = { accounts: requests.accounts(accounts, "accounts") };
    if (request.accounts.some(hasCurrency)) options = await this.resolver.currencies(request.accounts, options);
    const count = request.accounts.length;
    return count ? this.transport.request(methods.openAccounts, request, options, count) : [];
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
    return await this.#send(requests.transactions(items, "transactions"), options);
  }

  async #send(transactions: Transaction[], options: CallOptions): Promise<types.TransactionResult[]> {
    const count = transactions.length;
    if (count === 0) return [];
    if (transactions.some(({ legs }) => legs.some(hasCurrency))) {
      const legs = transactions.flatMap((transaction) => transaction.legs);
      options = await this.resolver.legCurrencies(legs, options);
    }
    let weight = count;
    for (const { legs } of transactions) {
      for (const leg of legs) weight += 1 + leg.fallbackAccounts.length + leg.shares.length + Number(leg.settle);
    }
    const bytes = CreateTransactionsRequest.encode({ transactions, includeTransfers: false }).finish();
    return await this.transport.call(methods.createTransactions, { bytes, count, weight, alone: false }, options);
  }

  /** Returns the results of the caller's keys. After `key_not_found`, a lost request can still be applied. */
  getTransactions(keys: readonly string[], options: ReadOptions = {}): Promise<types.TransactionResult[]> {
    return this.#get(methods.getTransactions, keys, options);
  }

  /** Returns accounts with their balances, by name or id. An unknown or unreadable account is `undefined`. */
  getAccounts(
    accounts: readonly types.AccountReference[],
    options: ReadOptions = {},
  ): Promise<(types.AccountView | undefined)[]> {
    return this.#get(methods.getAccounts, accounts, options);
  }

  getTransfers(ids: readonly Id[], options: ReadOptions = {}): Promise<(types.TransferView | undefined)[]> {
    return this.#get(methods.getTransfers, ids, options);
  }

  listAccounts(query: types.AccountQuery<LedgerReference> = {}, options: PageOptions = {}): Pages<types.AccountView> {
    const { namePrefix, metadata, ...filter } = query;
    const request = requests.accountQuery({ namePrefix, metadata }, "the query");
    request.filter = accountFilter(filter, "the query");
    return this.resolver.pages(methods.listAccounts, request, request.filter, options);
  }

  /** Lists transfers in log order. */
  listTransfers(
    query: types.TransferQuery<LedgerReference> = {},
    options: PageOptions = {},
  ): Pages<types.TransferView> {
    const { refundOf, metadata, spender, ...filter } = query;
    const request = requests.transferQuery({ refundOf, metadata, spender }, "the query");
    request.filter = transferFilter(filter);
    return this.resolver.pages(methods.listTransfers, request, request.filter, options);
  }

  /** Lists an account's open holds, newest first. */
  listHolds(account: types.AccountReference, options: PageOptions = {}): Pages<types.TransferView> {
    const request = { account: reference(account, "account") };
    return new Pages(options, (at) => this.transport.request(methods.listHolds, { ...request, ...at }, options));
  }

  /** Lists partial totals: a group can appear on several pages. Use it when the groups may not fit in memory. */
  listTotals(query: types.TotalsQuery<LedgerReference> = {}, options: PageOptions = {}): Pages<types.Total> {
    const request = requests.totalsQuery(query, "the query");
    return this.resolver.pages(methods.listTotals, request, request, options);
  }

  /** Totals balances at one point in the log, with one row per ledger and group. */
  async totals(query: types.TotalsQuery<LedgerReference> = {}, options: PageOptions = {}): Promise<types.Total[]> {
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

  /** Yields one event per transfer or account change. It waits and resumes like {@link decodedEvents}. */
  events(
    { after, ...query }: types.EventQuery<LedgerReference> = {},
    options: EventOptions = {},
  ): AsyncGenerator<types.BillingEvent, never> {
    const request = () => requests.eventQuery({ afterSequence: after, ...POLL, ...query }, "the query");
    return follow(this.transport, this.resolver, methods.pollEvents, request, options);
  }

  /**
   * Yields one event per transaction, in order, with names, metadata and resulting balances.
   * It waits for new events and through outages. To resume, pass the last `sequence` as `after`.
   */
  decodedEvents(
    { after, ...query }: types.DecodedEventQuery<LedgerReference> = {},
    options: EventOptions = {},
  ): AsyncGenerator<types.DecodedEvent, never> {
    const request = () => requests.decodedEventQuery({ afterSequence: after, ...POLL, ...query }, "the query");
    return follow(this.transport, this.resolver, methods.pollDecodedEvents, request, options);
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
  listStreams(
    query: StreamQuery<LedgerReference> = {},
    options: Omit<PageOptions, "reversed"> = {},
  ): Pages<StreamView> {
    const request = streams.query(query, "the query");
    return this.resolver.pages(streams.list, request, request, options);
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
  listStatement(
    query: StatementQuery<LedgerReference>,
    options: PageOptions = {},
  ): Pages<types.BalanceChange, StatementPage> {
    const { postedOnly = false, includeReservations = false, ...filter } = query;
    const request = {
      filter: transferFilter(filter),
      postedOnly: flag(postedOnly, "postedOnly"),
      includeReservations: flag(includeReservations, "includeReservations"),
    };
    return this.resolver.pages(lifecycle.listStatement, request, request.filter, options);
  }

  /** Lists payouts, oldest first. The parts of a divided payout appear too. Start payouts with `Payouts`. */
  listPayouts(query: PayoutQuery<LedgerReference> = {}, options: PageOptions = {}): Pages<PayoutView> {
    const request = lifecycle.payoutQuery(query, "the query");
    return this.resolver.pages(lifecycle.listPayouts, request, request, options);
  }

  /** Returns the caller's principal, such as `client/shop`. It is empty without TLS or an API key. */
  identify(options: CallOptions = {}): Promise<string> {
    return this.transport.request(methods.identify, {}, options);
  }

  /** Returns a handle for paying at an edge. The token is from `farthing edge allow`, as bytes or hexadecimal. */
  edge(address: string, token: string | Uint8Array = ""): Edge {
    return new Edge(this.transport, this.#edgeRoute(address), token);
  }

  #edgeRoute(address: string): EdgeRoute {
    this.transport.dialer.credentials.checkServer(address, "edge");
    const route = this.#edges.get(address) ?? new EdgeRoute(endpoint(address, "address"), this.transport);
    this.#edges.set(address, route);
    return route;
  }

  /** Sends a step of a metered call to the metering edge, and to the ledger only if the edge leaves it there. */
  async #meterStep(transaction: Transaction, ticket: Ticket, options: CallOptions): Promise<Step> {
    if (this.#meteringEdge && ticket) {
      const remaining = this.transport.countdown(options);
      const step = await this.transport
        .request(edgeMethods.meter, { transaction, ticket }, options, 1, this.#meteringEdge)
        .catch((error) => {
          // Only the edge knows what it decided for an earlier call with this key.
          if (!hasKind(error, "not_reachable", "overloaded", "deadline")) throw error;
          throw new UnknownOutcomeError([transaction.key], error.message);
        });
      if (step) return step;
      options = remaining();
    }
    return { result: present((await this.#send([transaction], options))[0]) };
  }

  async #ownPayment(key: string, options: CallOptions): Promise<PaymentView | undefined> {
    try {
      return await this.getPayment({ key }, options);
    } catch (error) {
      if (!hasKind(error, "invalid")) throw error;
      // With `support`, the search also covers the key spaces of other clients.
      return this.getPayment({ key, client: await this.identify(options) }, options);
    }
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
