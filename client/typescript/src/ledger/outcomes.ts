import { serialisable } from "../json.js";
import type { History } from "../transport/batcher.js";
import { lost } from "../transport/failure.js";
import { Comparison } from "../wire/farthing/v1/common.js";
import { FLAGS_AT, LINKED, RECORD_BYTES, TIMESTAMP_AT, viewOf } from "./packed.js";
import type { Outcome, Unknown } from "./types.js";

export const RESULT_BYTES = 16;
const CLOCK_SLACK_MS = 1000;

export interface Results {
  view: DataView;
  logIndex: bigint;
}

/** The lower-case name of a protobuf enum value. */
export function nameOf<E extends Record<number, string>>(names: E, value: number) {
  return (names[value]?.toLowerCase() ?? `unknown_${value}`) as Lowercase<keyof E & string> | Unknown;
}

/** Reads a call's packed results. A chain that its own lost attempt applied is reported as created. */
export function readOutcomes<Status extends string>(
  statusOf: (code: number) => Status,
  { view, logIndex }: Results,
  first: number,
  call: History,
): Outcome<Status | "created">[] {
  const outcomes: Outcome<Status | "created">[] = [];
  const { bytes, count } = call.part;
  const isLinked = (index: number) => Boolean((bytes[index * RECORD_BYTES + FLAGS_AT] ?? 0) & LINKED);
  let head = 0;
  for (let index = 0; index < count; index++) {
    if (index > 0 && !isLinked(index - 1)) head = index;
    const at = (first + index) * RESULT_BYTES;
    const timestamp = view.getBigUint64(at, true);
    const code = view.getUint32(at + 8, true);
    if (code === 0) {
      outcomes.push(serialisable({ ok: true, status: "created", timestamp, logIndex }));
      continue;
    }
    const status = statusOf(code);
    const comparison = view.getUint8(at + 12);
    const applied = comparison === Comparison.ALREADY_APPLIED;
    const headAt = (first + head) * RESULT_BYTES;
    const ageMs = view.getUint32(headAt + 12, true) >>> 8;
    if (call.doubt && applied && ageMs <= performance.now() - call.startedAt + CLOCK_SLACK_MS) {
      const imported = viewOf(bytes).getBigUint64(index * RECORD_BYTES + TIMESTAMP_AT, true);
      const original = imported || view.getBigUint64(headAt, true) + BigInt(index - head);
      outcomes.push(serialisable({ ok: true, status: "created", timestamp: original, logIndex }));
      continue;
    }
    const uncompared = status === "exists" && comparison === Comparison.UNSPECIFIED;
    const chained = head < index || isLinked(index);
    if (call.doubt && uncompared && chained) throw lost("the node did not compare a resent chain: look up its items");
    const difference =
      /different_(.+)/.exec(nameOf(Comparison, comparison))?.[1] ?? /^exists_with_different_(.+)/.exec(status)?.[1];
    outcomes.push(
      serialisable({
        ok: applied || (uncompared && !chained),
        status,
        timestamp,
        logIndex,
        ...(difference && { difference }),
      }),
    );
  }
  return outcomes;
}
