/** The operations whose fields have the SDK's names: wallets, streams, lifecycle, books, keyed edge payments and payouts. */

import { readFileSync } from "node:fs";
import * as sdk from "../src/index.js";
import { accountRows, usage } from "./books.js";
import { camelCase, date, type Json } from "./json.js";

/** The protocol has a result where a call for one change throws. */
function asResult(error: unknown) {
  if (error instanceof sdk.DeclinedError) return error.result;
  if (error instanceof sdk.KeyConflictError) return { status: error.kind };
  throw error;
}

export const view = (item?: sdk.TransferView) => item && { ...item, hold_state: item.hold?.state };
const transaction = (found?: sdk.TransactionView) => found && { ...found, legs: found.legs.map(view) };

async function statement(client: sdk.Client, query: Json, options: sdk.PageOptions) {
  const pages = client.listStatement(query, options);
  return { rows: (await pages.toArray()).map(({ balance }) => balance), summary: (await pages.page()).summary };
}

export async function runService(client: sdk.Client, request: Json, options: sdk.PageOptions): Promise<unknown> {
  const { op, deadlineMs, traceparent, size, edge, token, gateway, apiKey, ca, ...fields } = camelCase(request);
  const payouts = (call: (payouts: sdk.Payouts) => Promise<unknown>) => {
    const opened = new sdk.Payouts({ gateway, apiKey, ca: ca && readFileSync(ca) });
    return call(opened).finally(() => opened.close());
  };
  switch (op) {
    case "change_wallet":
      if (fields.limit) {
        const { amount, anchor, ...limit } = fields.limit;
        const removes = limit.spent === undefined && limit.thresholds === undefined;
        fields.limit = { ...limit, amount: amount ?? (removes ? "unlimited" : undefined), zonedAnchor: anchor };
      }
      if (fields.grant) fields.grant.startsAt = date(fields.grant.startsAt);
      return (await client.changeWallets([fields], options))[0];
    case "settle_call":
      return client.settleCall({ ...fields, usedAt: date(fields.usedAt) }, options);
    case "void_call":
      return client.voidCall(fields.key, options).then(() => true);
    case "get_wallet":
      return client.getWallet(fields.account, options);
    case "change_stream":
      return (await client.changeStreams([fields], options))[0];
    case "get_stream":
      return (await client.getStreams([fields.id], options))[0];
    case "list_streams":
      return client.listStreams(fields, options).toArray();
    case "change_account_state":
      return client.changeAccountState(fields, options).catch(asResult);
    case "refund_transaction":
      return client.refundTransaction(fields, options).catch(asResult);
    case "list_statement":
      return statement(client, fields, options);
    case "list_payouts":
      return client.listPayouts(fields, options).toArray();
    case "list_periods":
      return accountRows(client.listPeriods(fields, options));
    case "list_liabilities":
      return accountRows(client.listLiabilities(fields, options));
    case "list_usage":
      return usage(client, fields, options);
    case "list_journal":
      return client.listJournal(fields, options).toArray();
    case "export_journal": {
      const { format, ...query } = fields;
      return client.exportJournal(format, query, options);
    }
    case "find_transaction":
      return client.findTransaction(fields.id, options).then(transaction);
    case "find_by_key": {
      const found = await client.findByKey(fields, options);
      return { ...found, transactions: found.transactions.map(transaction) };
    }
    case "get_payment":
      return client.getPayment(fields.id ?? fields, options);
    case "list_declines":
      return client.listDeclines(fields, options).toArray();
    case "find_payout":
      return client.findPayout(fields.id, options);
    case "pay_keyed": {
      const receipt = await client.edge(edge, token).payKeyed({ key: fields.key, ...fields.payment }, options);
      return { ...receipt, paid: receipt.ok };
    }
    case "assess":
      return (await client.edge(edge).assess(fields.payments, options)).map((item) => ({ ...item, ...item.score }));
    case "observe":
      return client.edge(edge).observe(fields.payments, options);
    case "report":
      return (await client.edge(edge).report(fields, options)) ?? {};
    case "payouts_create":
      return payouts((opened) => opened.create(fields, options));
    case "payouts_get":
      return payouts((opened) => opened.get(fields.id, options));
    case "payouts_cancel":
      return payouts((opened) => opened.cancel(fields.id, options));
    case "payouts_list":
      return payouts((opened) => opened.list(fields, options).toArray());
    default:
      throw new sdk.FarthingError("invalid", `unknown op ${op}`);
  }
}
