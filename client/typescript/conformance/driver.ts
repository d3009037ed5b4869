/** The driver of client/conformance/README.md. It uses only the public API. */

import { createInterface } from "node:readline";
import { setTimeout as sleep } from "node:timers/promises";
import * as sdk from "../src/index.js";
import { camelCase, date, type Json, snakeCase } from "./json.js";
import { failure, meter } from "./meter.js";
import { runService, view } from "./services.js";

let client: sdk.Client;
const payments = new Map<string, sdk.Payment>();
let handled: object[] = [];

const big = (value: Json) => (value === undefined ? undefined : BigInt(value));

const transfer = (item: Json): sdk.TransferInput => ({
  id: item.id,
  debitAccountId: item.debit,
  creditAccountId: item.credit,
  units: typeof item.units === "string" && /^-?\d+$/.test(item.units) ? BigInt(item.units) : item.units,
  pendingId: item.pending,
  ledger: item.ledger,
  code: item.code,
  flags: item.flags,
  timeoutS: item.timeout_s,
  userData128: item.user_data_128,
});

const leg = ({ debit, credit, controlling_payee, original, settle, ...item }: Json) => ({
  ...camelCase(item),
  ...(settle && (item.kind === "capture" ? { kind: "settle" } : { settle })),
  debitAccount: debit,
  creditAccount: controlling_payee ?? credit,
  payeeControls: controlling_payee !== undefined,
  amount: item.amount ?? (["capture", "refund"].includes(item.kind) ? "all" : undefined),
  originalId: original,
});

const transaction = ({ used_at, ...item }: Json) => ({ ...item, usedAt: date(used_at), legs: item.legs?.map(leg) });
const details = ({ overdraft_limit, ...item }: Json) => ({ ...item, overdraftLimit: overdraft_limit });

async function take<T>(
  { count, cancel, deadline_ms, traceparent }: Json,
  follow: (options: sdk.EventOptions) => AsyncIterable<T>,
) {
  const seen: T[] = [];
  const controller = new AbortController();
  const timer = deadline_ms && setTimeout(() => controller.abort(), deadline_ms);
  try {
    for await (const event of follow({ signal: controller.signal, traceparent })) {
      if (seen.push(event) < count) continue;
      if (!cancel) break;
      controller.abort();
    }
  } catch (error) {
    if (seen.length < count) throw error;
  } finally {
    clearTimeout(timer);
  }
  return seen;
}

function eventSummary(event: sdk.BillingEvent) {
  const id = "transfer" in event ? event.transfer.id : "account" in event ? event.account.id : undefined;
  return { sequence: Number(event.sequence), kind: event.kind, id };
}

async function serialise(request: Json, options: sdk.CallOptions) {
  return [
    await client.transact(transaction(request.transaction), options),
    ...(await client.createTransfers([transfer(request.transfer)], options)),
    ...(await client.getTransfers([request.transfer.id], options)),
    ...(await client.getAccounts([request.transfer.debit], options)),
  ].map((value) => JSON.stringify(value));
}

async function load({ mode, count, callers, batch, debit, credit, ledger, first }: Json, options: sdk.CallOptions) {
  const [debitAccountId, creditAccountId] = [sdk.parseId(debit), sdk.parseId(credit)];
  const legs = [{ debitAccount: debit, creditAccount: credit, amount: "0.01" }];
  const offsets = Array.from({ length: batch }, (_, offset) => offset);
  const send = (from: number) =>
    mode === "transfers"
      ? client.createTransfers(
          offsets.map((at) => ({ id: BigInt(from + at), debitAccountId, creditAccountId, units: 1n, ledger, code: 1 })),
          options,
        )
      : client.createTransactions(
          offsets.map((at) => ({ key: `load-${from + at}`, legs })),
          options,
        );
  const counts = { ok: 0, failed: 0, resent: 0 };
  let next = 0;
  const caller = async () => {
    while (next < count) {
      const from = first + next;
      next += batch;
      for (;;) {
        try {
          for (const { ok } of await send(from)) counts[ok ? "ok" : "failed"]++;
          break;
        } catch (error) {
          const transient = ["unknown_outcome", "not_reachable", "overloaded", "deadline"];
          if (!(error instanceof sdk.FarthingError && transient.includes(error.kind))) throw error;
          counts.resent++;
          await sleep(10);
        }
      }
    }
  };
  const startedAt = performance.now();
  await Promise.all(Array.from({ length: callers }, caller));
  return { ...counts, seconds: (performance.now() - startedAt) / 1000 };
}

async function run(request: Json): Promise<unknown> {
  const { items = [], references = [], account, metadata, ledger, name_prefix: namePrefix } = request;
  const options = {
    deadlineMs: request.deadline_ms,
    pageSize: request.size,
    reversed: request.reversed,
    traceparent: request.traceparent,
  };
  switch (request.op) {
    case "parse_id":
      return sdk.formatId(sdk.parseId(request.text));
    case "parse_amount": {
      const units = sdk.parseUnits(request.text, request.scale);
      return { units, text: sdk.formatUnits(units, request.scale) };
    }
    case "connect": {
      client?.close();
      payments.clear();
      const { endpoints, identity, pem, api_key: apiKey, cluster_id: clusterId, queue_bytes: queueBytes } = request;
      handled = [];
      const onUnsettled = request.on_unsettled ? (error: unknown) => handled.push(failure(error)) : undefined;
      const deadlineMs = request.default_deadline_ms;
      const metering = { meteringEdge: request.metering_edge, onUnsettled };
      client = new sdk.Client({ endpoints, identity, pem, apiKey, clusterId, queueBytes, deadlineMs, ...metering });
      return true;
    }
    case "meter":
      return meter(client, request, options);
    case "flush":
      await client.flush();
      return { handled: handled.splice(0) };
    case "create_ledgers":
      return client.createLedgers(items, options);
    case "create_accounts":
      return client.createAccounts(
        items.map(({ user_data_64, ...item }: Json) => ({ ...item, userData64: big(user_data_64) })),
        options,
      );
    case "create_transfers":
      return client.createTransfers(items.map(transfer), options);
    case "lookup_accounts":
      return client.lookupAccounts(request.ids, request.stale ? { ...options, consistency: "stale" } : options);
    case "lookup_ledgers":
      return client.lookupLedgers(request.numbers, options);
    case "identify":
      return client.identify(options);
    case "balance_at":
      return client.balanceAt(account, undefined, options);
    case "sum_transfers":
      return (await client.sumTransfers({ account }, options).toArray()).map((row) => ({
        debit_count: Number(row.debitCount),
        credit_count: Number(row.creditCount),
      }));
    case "lookup_transfers":
      return (await client.lookupTransfers(request.ids, options)).map(
        (item) =>
          item && {
            debit: sdk.formatId(item.debitAccountId),
            credit: sdk.formatId(item.creditAccountId),
            units: item.units,
          },
      );
    case "open_accounts":
      return client.openAccounts(items.map(details), options);
    case "update_accounts":
      return client.updateAccounts(items.map(details), options);
    case "create_transactions":
      return client.createTransactions(items.map(transaction), options);
    case "transact":
      return client.transact(transaction(request.item), options);
    case "serialise":
      return serialise(request, options);
    case "get_transactions":
      return client.getTransactions(references, options);
    case "get_accounts":
      return client.getAccounts(references, options);
    case "get_transfers":
      return (await client.getTransfers(references, options)).map(view);
    case "list_accounts":
      return client.listAccounts({ namePrefix, metadata }, options).toArray();
    case "list_transfers":
      return (await client.listTransfers({ account, metadata, spender: request.spender }, options).toArray()).map(view);
    case "list_holds":
      return (await client.listHolds(account, options).toArray()).map(view);
    case "totals":
      return (await client.totals({ ledger, namePrefix }, options)).map((row) => ({
        account_count: Number(row.accountCount),
        balance: row.balance,
      }));
    case "events":
      return (await take(request, (until) => client.events({ after: big(request.after), account }, until))).map(
        eventSummary,
      );
    case "decoded_events": {
      const query = { after: big(request.after), account, kinds: request.kinds, namePrefixes: request.name_prefixes };
      return (await take(request, (until) => client.decodedEvents(query, until))).map(({ data }) => data);
    }
    case "pay": {
      const payment =
        payments.get(request.item.id) ?? new sdk.Payment(transfer(request.item), { inDoubt: request.resumed });
      payments.set(request.item.id, payment);
      return client.edge(request.edge, request.token).pay(payment, options);
    }
    case "concurrent":
      return Promise.all(request.calls.map(respond));
    case "load":
      return load(request, options);
    default:
      return runService(client, request, options);
  }
}

async function respond(request: Json): Promise<unknown> {
  try {
    return { ok: snakeCase(await run(request)) ?? null };
  } catch (error) {
    return failure(error);
  }
}

/** Adds the protocol's times, which are whole seconds. */
function replacer(key: string, value: Json): unknown {
  const times = ["resets_at", "starts_at", "used_at"].filter((name) => typeof value?.[name] === "bigint");
  if (times.length === 0) return sdk.jsonReplacer(key, value);
  return { ...value, ...Object.fromEntries(times.map((name) => [`${name}_s`, Number(value[name] / 1_000_000_000n)])) };
}

async function main(): Promise<void> {
  for await (const line of createInterface({ input: process.stdin })) {
    const response = await respond(JSON.parse(line));
    console.log(JSON.stringify(response, replacer));
  }
  client?.close();
}

await main();
