import { randomBytes, randomInt } from "node:crypto";
import { bigInteger, text, U128_MAX } from "./checks.js";
import { invalid } from "./errors.js";

/** 128 bits: a `bigint`, a UUID or 32 hexadecimal digits. */
export type Id = bigint | string;

const ID_TEXT = /^([\da-f]{8}(-[\da-f]{4}){3}-[\da-f]{12}|[\da-f]{32})$/i;

let lastMs = 0;
let last = 0n;

/** Returns a UUIDv7 that is greater than the previous one. Store it before sending, so that you can resend. */
export function newId(): bigint {
  const now = Date.now();
  if (now > lastMs) {
    lastMs = now;
    // The top random bit starts clear, which leaves space to count up.
    const random = (BigInt(randomInt(1 << 12)) << 64n) | (randomBytes(8).readBigUInt64LE() >> 3n);
    last = (BigInt(now) << 80n) | (7n << 76n) | (2n << 62n) | random;
  } else {
    // A random step keeps other clients from guessing and occupying the next id.
    last += BigInt(randomInt(1, 2 ** 32));
  }
  return last;
}

export function parseId(id: string): bigint {
  return toId(text(id, "id"), "id");
}

/** Returns the UUID form. */
export function formatId(id: Id): string {
  return uuid(id, "id");
}

export function toId(value: unknown, field: string): bigint {
  if (typeof value !== "string") return bigInteger(value, field, U128_MAX);
  if (!ID_TEXT.test(value)) {
    const hint = /^\d+$/.test(value) ? ": read decimal digits with BigInt(text), and write ids with formatId" : "";
    throw invalid(`${field} must be a UUID or 32 hexadecimal digits${hint}`);
  }
  return BigInt(`0x${value.replaceAll("-", "")}`);
}

export function uuid(value: unknown, field: string): string {
  const hex = toId(value, field).toString(16).padStart(32, "0");
  return `${hex.slice(0, 8)}-${hex.slice(8, 12)}-${hex.slice(12, 16)}-${hex.slice(16, 20)}-${hex.slice(20)}`;
}

/** Whether an account reference is a name. Decimal digits are a mistyped id, because a name starts with a letter. */
export function isName(value: unknown): value is string {
  return typeof value === "string" && /\D/.test(value) && !ID_TEXT.test(value);
}

/** An id, name or key. The server would take an empty filter for "any account". */
export function reference(value: unknown, field: string): string {
  if (value === "") throw invalid(`${field} must not be empty`);
  return typeof value === "bigint" ? uuid(value, field) : text(value, field);
}
