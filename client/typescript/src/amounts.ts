import { bigInteger, integer, U128_MAX } from "./checks.js";
import { invalid } from "./errors.js";

/** An exact amount in the ledger's unit, such as `"12.50"`. Minor units are always a `bigint`. */
export type Decimal = string;

/** As the `units` of a plain capture, the whole hold. In a balancing transfer, as much as possible. */
export const ALL = U128_MAX;

const SCALE_MAX = 38;

export function decimal(value: unknown, field: string): Decimal {
  if (typeof value === "string" && /^\d{1,100}(\.\d{1,100})?$/.test(value)) return value;
  throw invalid(`${field} must be an unsigned decimal string in the ledger's unit, such as "12.50"`);
}

/** Converts to minor units: `parseUnits("12.50", 2)` is `1250n`. It throws instead of rounding. */
export function parseUnits(amount: Decimal, scale: number): bigint {
  const units = signedUnits(decimal(amount, "amount"), integer(scale, "scale", SCALE_MAX));
  if (units > U128_MAX) throw invalid(`${amount} exceeds 2^128 - 1 minor units`);
  return units;
}

/** Converts from minor units: `formatUnits(1250n, 2)` is `"12.5"`. */
export function formatUnits(units: bigint, scale: number): Decimal {
  bigInteger(units < 0n ? -units : units, "units", U128_MAX);
  return signedDecimal(units, integer(scale, "scale", SCALE_MAX));
}

/** Adds totals, which can be negative or exceed 128 bits. */
export function add(left: Decimal, right: Decimal): Decimal {
  return signedDecimal(signedUnits(left, SCALE_MAX) + signedUnits(right, SCALE_MAX), SCALE_MAX);
}

function signedUnits(amount: Decimal, scale: number): bigint {
  const [whole, fraction = ""] = amount.split(".");
  if (/[^0]/.test(fraction.slice(scale))) throw invalid(`${amount} has more than ${scale} decimal places`);
  return BigInt(whole + fraction.slice(0, scale).padEnd(scale, "0"));
}

function signedDecimal(units: bigint, scale: number): Decimal {
  if (units < 0n) return `-${signedDecimal(-units, scale)}`;
  const digits = units.toString().padStart(scale + 1, "0");
  const point = digits.length - scale;
  const fraction = digits.slice(point).replace(/0+$/, "");
  return digits.slice(0, point) + (fraction && `.${fraction}`);
}
