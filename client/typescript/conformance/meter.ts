/** The work of `meter`, and the protocol's form of an error. */

import * as sdk from "../src/index.js";
import { camelCase, type Json, snakeCase } from "./json.js";

export function failure(error: unknown): object {
  if (!(error instanceof sdk.FarthingError)) throw error;
  const { kind, reason, message } = error;
  if (error instanceof sdk.UnsettledError) return { error: kind, message, ...error.call, cause: failure(error.cause) };
  if (error instanceof sdk.AlreadyMeteredError) return { error: kind, message, payment: snakeCase(error.payment) };
  if (kind === "key_conflict") {
    return { error: "declined", reason: kind, message, key_conflict: error instanceof sdk.KeyConflictError };
  }
  // Outside `meter`, the driver's only signal is the deadline of `events`.
  const cause = error instanceof sdk.DeclinedError ? error.cause : undefined;
  return { error: kind === "cancelled" ? "deadline" : kind, reason, cause, message };
}

export async function meter(client: sdk.Client, request: Json, options: sdk.CallOptions): Promise<object> {
  const { op, deadlineMs, traceparent, debit, credit, charges = [], end, ...terms } = camelCase(request);
  const controller = new AbortController();
  const ownError = new Error("the work failed");
  let ran = false;
  const work = (call: sdk.MeteredCall) => {
    ran = true;
    for (const { cost, quantities } of charges) call.charge(cost, quantities);
    if (end === "fail") throw ownError;
    if (end === "cancel") controller.abort();
    call.signal?.throwIfAborted();
  };
  const { signal } = controller;
  try {
    const accounts = { debitAccount: debit, creditAccount: credit };
    const { settlement } = await client.meter({ ...terms, ...accounts }, work, { ...options, signal });
    return { ran, result: settlement };
  } catch (error) {
    if (error === ownError) return { ran, failure: { error: "work" } };
    if (error !== signal.reason) return { ran, failure: failure(error) };
    if (terms.background) await client.flush();
    return { ran, failure: { error: "cancelled" } };
  }
}
