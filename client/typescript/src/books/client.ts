import { invalid } from "../errors.js";
import { type Id, uuid } from "../ids.js";
import { LedgerClient } from "../ledger/client.js";
import type { LedgerReference } from "../ledger/types.js";
import type { PageOptions, ReadOptions } from "../options.js";
import { consistencyOf, Pages } from "../pages.js";
import type { PayoutView } from "../payouts/types.js";
import type { Unary } from "../transport/transport.js";
import * as methods from "./methods.js";
import * as requests from "./requests.js";
import type * as types from "./types.js";

type Report<T> = Pages<T, types.ReportPage<T>>;

/** Reports for the month end, and lookups for support staff. They cover the accounts that the caller may read. */
export class BooksClient extends LedgerClient {
  /** Lists opening and closing balances, oldest period first. It reads no transfers. */
  listPeriods(
    query: types.PeriodQuery<LedgerReference> = {},
    options: types.ReportOptions = {},
  ): Report<types.PeriodRow> {
    return this.#report(methods.listPeriods, requests.periodQuery(query, "the query"), options);
  }

  /** Divides balances into cash, granted credit and debt, now or at a past time. */
  listLiabilities(
    query: types.LiabilityQuery<LedgerReference> = {},
    options: types.ReportOptions = {},
  ): Report<types.LiabilityRow> {
    return this.#report(methods.listLiabilities, requests.liabilityQuery(query, "the query"), options);
  }

  /** Sums posted transfers net of refunds, oldest period first. For one account, each `page` also has its balances. */
  listUsage(
    query: types.UsageQuery<LedgerReference> = {},
    options: types.ReportOptions = {},
  ): Pages<types.UsageRow, types.UsagePage> {
    return this.#report(methods.listUsage, requests.usageQuery(query, "the query"), options);
  }

  /** Lists the lines of balanced summary entries for a general ledger, rounded to the currency's minor unit. */
  listJournal(
    query: types.JournalQuery<LedgerReference> = {},
    options: types.ReportOptions = {},
  ): Report<types.JournalLine> {
    return this.#report(methods.listJournal, requests.journalQuery(query, "the query"), options);
  }

  /** Returns the lines of {@link listJournal} as the text of a file. */
  async exportJournal(
    format: types.JournalFormat,
    query: types.JournalQuery<LedgerReference> = {},
    options: types.ReportOptions = {},
  ): Promise<string> {
    if (!["csv", "csv-raw", "hledger"].includes(format)) throw invalid("format must be one of csv, csv-raw, hledger");
    const request = { ...requests.journalQuery(query, "the query"), format };
    return (await this.#report(methods.exportJournal, request, options).toArray()).join("");
  }

  /** Returns a payment by the id or key of its charge, hold, settlement or refund. A key with several is `invalid`. */
  async getPayment(payment: Id | types.KeyQuery, options: ReadOptions = {}): Promise<types.PaymentView | undefined> {
    const query =
      typeof payment === "object"
        ? requests.keyQuery(payment, "the query")
        : { id: uuid(payment, "id"), key: "", client: "" };
    const request = { ...query, consistency: consistencyOf(options) };
    const found = await this.transport.request(methods.findPayments, request, options);
    if (found.length > 1) {
      throw invalid(`the key has several payments; get one by its id: ${found.map(({ id }) => id).join(", ")}`);
    }
    return found[0];
  }

  /** Finds a transaction of any client, by its id or that of one of its transfers. */
  async findTransaction(id: Id, options: ReadOptions = {}): Promise<types.TransactionView | undefined> {
    const request = { id: uuid(id, "id"), key: "", client: "", consistency: consistencyOf(options) };
    return (await this.transport.request(methods.findTransactions, request, options)).transactions[0];
  }

  /** Finds the transactions that used a key. Other key spaces need the `support` permission. */
  async findByKey(query: types.KeyQuery, options: ReadOptions = {}): Promise<types.FoundTransactions> {
    const request = { ...requests.keyQuery(query, "the query"), consistency: consistencyOf(options) };
    return this.transport.request(methods.findTransactions, request, options);
  }

  /** Lists an account's declined transactions, newest first. It needs `support`. */
  listDeclines(query: types.DeclineQuery, options: Omit<PageOptions, "reversed"> = {}): Pages<types.DeclineView> {
    const request = requests.declineQuery(query, "the query");
    return new Pages(options, (at) => this.transport.request(methods.listDeclines, { ...request, ...at }, options));
  }

  /** Finds a payout of any client. It needs `support`, `request_payouts` or `settle`. */
  async findPayout(id: Id, options: ReadOptions = {}): Promise<PayoutView | undefined> {
    const request = { id: uuid(id, "id"), consistency: consistencyOf(options) };
    return this.transport.request(methods.findPayout, request, options);
  }

  #report<Request extends { accounts: { ledger: number } | undefined }, Reply, P extends types.ReportPage<unknown>>(
    method: Unary<Request, Reply, P>,
    request: Request,
    options: types.ReportOptions,
  ): Pages<P["items"][number], P> {
    return this.resolver.pages(method, request, request.accounts, options, (page) =>
      options.onProgress?.(page.progress),
    );
  }
}
