import { randomUUID } from "node:crypto";
import { text } from "./checks.js";
import { invalid } from "./errors.js";

/**
 * Returns an idempotency key that a cluster with a retention forgets with its transaction, and then refuses with `KEY_EXPIRED`.
 *
 * Without a name, the key is random: store it before you send it, and retry with the same key.
 * A name needs a stored time, such as that of an order. The same arguments always give the same key.
 */
export function datedKey(name?: string, at?: Date): string {
  if (name !== undefined && at === undefined) {
    throw invalid("a name needs a stored time, or a retry would get another key and pay twice");
  }
  const time = at === undefined ? new Date() : at;
  const second = time instanceof Date ? Math.floor(time.getTime() / 1000) : Number.NaN;
  if (!(second >= 0 && second < 2 ** 32)) throw invalid("at must be a Date from 1970 to February 2106");
  return `dated~${String(second).padStart(10, "0")}~${name === undefined ? randomUUID() : text(name, "name")}`;
}
