/** Run-time checks of arguments. Types do not protect JavaScript callers or parsed JSON, and encoders truncate. */

import { invalid } from "./errors.js";

export const U32_MAX = 0xffff_ffff;
export const U64_MAX = (1n << 64n) - 1n;
export const U128_MAX = (1n << 128n) - 1n;

export type Check<T = unknown> = (value: unknown, field: string) => T;

export function integer(value: unknown, field: string, max = U32_MAX): number {
  if (typeof value === "number" && Number.isInteger(value) && value >= 0 && value <= max) return value;
  throw invalid(`${field} must be an integer from 0 to ${max}`);
}

export function bigInteger(value: unknown, field: string, max = U64_MAX): bigint {
  if (typeof value === "bigint" && value >= 0n && value <= max) return value;
  throw invalid(`${field} must be a bigint from 0 to 2^${max.toString(2).length} - 1`);
}

/** Nanoseconds since the epoch. The node takes zero for "unset", so a `Date` must be later. */
export function instant(value: unknown, field: string): bigint {
  if (typeof value === "bigint") return bigInteger(value, field);
  if (value instanceof Date && value.getTime() > 0) return bigInteger(BigInt(value.getTime()) * 1_000_000n, field);
  throw invalid(`${field} must be a valid Date after the epoch, or a bigint of nanoseconds`);
}

/** UTF-8 encoding replaces lone surrogates, which would make different keys equal. */
export function text(value: unknown, field: string): string {
  if (typeof value === "string" && value.isWellFormed()) return value;
  throw invalid(`${field} must be a well-formed string`);
}

/** A ledger's number, or a currency that `Resolver` must replace before the message is encoded. */
export function ledger(value: unknown, field: string): number {
  if (typeof value !== "string") return integer(value, field);
  // Unregistered ledgers have an empty currency.
  if (value === "") throw invalid(`${field} must be a ledger's number or currency, and not empty`);
  return text(value, field) as unknown as number;
}

export function flag(value: unknown, field: string): boolean {
  if (typeof value === "boolean") return value;
  throw invalid(`${field} must be true or false`);
}

export function list<T>(value: readonly T[], field: string, max: number): readonly T[] {
  if (!Array.isArray(value) || value.includes(undefined)) throw invalid(`${field} must be an array without gaps`);
  if (value.length > max) throw invalid(`${field} has ${value.length} items; the limit is ${max}`);
  return value;
}

export function listOf<T>(check: Check<T>, max: number): Check<T[]> {
  return (value, field) => list(value as unknown[], field, max).map((item) => check(item, field));
}

/** Converts a name to its position, counting from `first`. */
export function choice(names: readonly string[], first = 0): Check<number> {
  return (value, field) => {
    const index = names.indexOf(value as string);
    if (index < 0) throw invalid(`${field} must be one of ${names.join(", ")}`);
    return first + index;
  };
}

export function object(value: unknown, field: string): Record<string, unknown> {
  if (typeof value !== "object" || value === null || Symbol.iterator in value) {
    throw invalid(`${field} must be a plain object`);
  }
  return value as Record<string, unknown>;
}

/** Ignoring a misspelt field could drop a limit or a timeout. */
export function knownFields(value: unknown, field: string, known: ReadonlySet<string>): void {
  for (const key in object(value, field)) {
    if (!known.has(key)) throw invalid(`unknown field ${JSON.stringify(key)} in ${field}`);
  }
}

const SCALARS: Record<string, Check> = { string: text, number: integer, bigint: bigInteger, boolean: flag };

/** Builds a protobuf message. A field without its own check must have the type of its default value. */
export function message<T extends object>(type: { create(): T }, own: { [K in keyof T]?: Check<T[K]> }): Check<T> {
  const defaults = type.create();
  const checks = Object.entries(defaults).flatMap(([key, value]) => {
    const check = own[key as keyof T] ?? SCALARS[typeof value];
    return check ? [{ key, check }] : [];
  });
  const known = new Set(checks.map(({ key }) => key));
  return (input, field) => {
    knownFields(input, field, known);
    const built = { ...defaults } as Record<string, unknown>;
    for (const { key, check } of checks) {
      const value = (input as Record<string, unknown>)[key];
      if (value !== undefined) built[key] = check(value, key);
    }
    return built as T;
  };
}

/** Checks a required part of a response. */
export function present<T>(value: T | undefined): T {
  if (value === undefined) throw new Error("a required value is missing or unknown");
  return value;
}

/** Checks that a response has one result per item. */
export function counted<T extends { length: number }>(results: T, length: number): T {
  if (results.length !== length) throw new Error(`expected results of length ${length}, found ${results.length}`);
  return results;
}
