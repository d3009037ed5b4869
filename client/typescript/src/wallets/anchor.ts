/** Reads a limit's anchor from text, because a `Date` does not keep its UTC offset. */

import { text, U64_MAX } from "../checks.js";
import { invalid } from "../errors.js";

const RFC_3339 = /^(\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d)(?:\.(\d{1,9}))?(Z|[+-]\d\d:\d\d)$/;

export function zonedTime(value: unknown, field: string): { timestamp: bigint; offsetMinutes: number } {
  const [, local, fraction = "", zone] = RFC_3339.exec(text(value, field).toUpperCase()) ?? [];
  const wallClock = new Date(`${local}Z`);
  const instantMs = Date.parse(`${local}${zone}`);
  // `Date` takes 30 February for a day in March.
  if (!local || Number.isNaN(instantMs) || !wallClock.toISOString().startsWith(local)) {
    throw invalid(`${field} must be a time with a UTC offset, such as 2026-03-01T00:00:00+09:00`);
  }
  const timestamp = BigInt(instantMs) * 1_000_000n + BigInt(fraction.padEnd(9, "0"));
  if (timestamp <= 0n || timestamp > U64_MAX) {
    throw invalid(`${field} must be after 1970-01-01T00:00:00Z and before the year 2554`);
  }
  return { timestamp, offsetMinutes: (wallClock.getTime() - instantMs) / 60_000 };
}
