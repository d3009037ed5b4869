/** Lets `JSON.stringify` take results, whose fields stay `bigint`. */

/**
 * A replacer for `JSON.stringify`, for copies of results and for objects of your own. A `bigint` becomes its decimal
 * digits. So does an id, because applications with their own replacer read it back with `BigInt`.
 */
export function jsonReplacer(_key: string, value: unknown): unknown {
  return typeof value === "bigint" ? `${value}` : value;
}

function toJSON(this: object): object {
  // The application has chosen its own format.
  if ("toJSON" in BigInt.prototype) return this;
  return Object.fromEntries(Object.entries(this).map(([key, value]) => [key, jsonReplacer(key, value)]));
}

const HIDDEN_METHOD = { value: toJSON, enumerable: false, writable: true, configurable: true };

/** For each returned object that has a `bigint` field. It still compares and clones as a plain object. */
export function serialisable<const T extends object>(value: T): T {
  return Object.defineProperty(value, "toJSON", HIDDEN_METHOD);
}
