/** The gateway's JSON, and what its responses say about the outcome. */

import { decimal } from "../amounts.js";
import { type Check, integer, knownFields, ledger, object, text } from "../checks.js";
import { reference } from "../ids.js";
import type { Method } from "../transport/batcher.js";
import { Failure, lost } from "../transport/failure.js";
import type { Gateway, HttpRequest, HttpResponse } from "./gateway.js";
import type { Payout, PayoutSummary } from "./types.js";

/** Checks an object and gives its fields the gateway's names. The gateway reports missing ones. */
function fields(checks: Record<string, Check>): Check<Record<string, unknown>> {
  const known = new Set(Object.keys(checks));
  return (input, field) => {
    knownFields(input, field, known);
    const built: Record<string, unknown> = {};
    for (const [name, check] of Object.entries(checks)) {
      const value = object(input, field)[name];
      if (value !== undefined) built[name.replace(/[A-Z]/g, "_$&").toLowerCase()] = check(value, name);
    }
    return built;
  };
}

/** The gateway resolves a currency. It would read a string of digits as a number. */
function ledgerOrCurrency(value: unknown, field: string): unknown {
  return /^\d+$/.test(String(value)) ? integer(value, field) : ledger(value, field);
}

const party = fields({ name: text, account: text, bank: text });
export const query = fields({ account: reference, status: text, ledger: ledgerOrCurrency });
export const newPayout = fields({
  debitAccount: reference,
  amount: decimal,
  currency: text,
  payer: party,
  payee: party,
  payeeAddress: fields({
    street: text,
    buildingNumber: text,
    postalCode: text,
    town: text,
    region: text,
    country: text,
  }),
  reference: text,
  remittance: text,
  code: integer,
  deadlineS: integer,
  rail: text,
});

/** A reviver that renames fields to camel case, and drops those that are null. */
function camelCase(_: string, value: unknown): unknown {
  if (value === null) return undefined;
  if (typeof value !== "object" || Array.isArray(value)) return value;
  const rename = (name: string) => name.replace(/_([a-z])/g, (_, letter: string) => letter.toUpperCase());
  return Object.fromEntries(Object.entries(value).map(([name, item]) => [rename(name), item]));
}

type Json = Record<string, unknown>;

/** A load balancer's error page is not JSON, and counts as an empty object. */
function parse(body: string): Json {
  try {
    return object(JSON.parse(body, camelCase), "the response");
  } catch {
    return {};
  }
}

function failureOf({ status, retryAfterMs }: HttpResponse, { code, detail }: Json): Failure {
  const message = `the gateway returned ${status}${typeof detail === "string" ? `: ${detail}` : ""}`;
  const reason = typeof code === "string" ? code.toUpperCase() : undefined;
  if ([400, 413, 415, 422].includes(status)) return new Failure("invalid", message, reason);
  if (status === 401) return new Failure("refused", message, "UNAUTHENTICATED");
  if (status === 403) return new Failure("refused", message, "PERMISSION_DENIED");
  if (status === 429)
    return new Failure("overloaded", message, reason).with({ doubt: true, retry: true, retryAfterMs });
  if (status >= 500 || status === 408 || status === 409) return lost(message).with({ retryAfterMs });
  // The gateway never redirects, and an intermediary that does may have forwarded the request.
  if (status < 400) return new Failure("refused", `${message}; redirects are not followed`).with({ doubt: true });
  return new Failure("refused", message, reason);
}

/** A request, with the key or id that an unknown outcome names. */
export type Call = HttpRequest & { reference?: string };

const callOf = (bytes: Uint8Array): Call => JSON.parse(Buffer.from(bytes).toString());

/** `problems` converts the codes of those error statuses that are results. */
function method<T>(
  convert: (body: Json) => T,
  problems: Record<number, (code: string, body: Json) => T> = {},
): Method<T, T, Gateway> {
  return {
    async send(gateway, bytes, _, timeoutMs, headers) {
      const call = callOf(bytes);
      const response = await gateway.send({ ...call, headers: { ...call.headers, ...headers } }, timeoutMs);
      const body = parse(response.body);
      if (response.status < 300) return convert(body);
      const problem = problems[response.status];
      if (problem && typeof body.code === "string") return problem(body.code, body);
      throw failureOf(response, body);
    },
    read: (result) => result,
  };
}

function payout<T extends Payout | PayoutSummary = Payout>(body: Json): T {
  for (const field of ["id", "status", "amount"]) text(body[field], field);
  return body as unknown as T;
}

export const write = {
  ...method<Payout | { declined: string; cause: string }>(payout, {
    409: (declined, { cause }) => ({ declined, cause: typeof cause === "string" ? cause : "" }),
  }),
  references: (bytes: Uint8Array) => [callOf(bytes).reference ?? ""],
};

export const get = method<Payout | undefined>(payout, { 404: () => undefined });

export const list = method(({ data, nextCursor = "" }) => {
  if (!Array.isArray(data)) throw new Error("the page has no data");
  return { items: data.map(payout<PayoutSummary>), nextToken: text(nextCursor, "the cursor") };
});
