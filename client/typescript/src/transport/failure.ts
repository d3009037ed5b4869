import { type StatusObject, status } from "@grpc/grpc-js";
import { type ErrorKind, FarthingError, messageOf } from "../errors.js";
import { ErrorInfo, Status } from "../wire/status.js";

/** Why one attempt has no results, and what to do next. */
export class Failure extends FarthingError {
  /** The request may have been applied. */
  doubt = false;
  retry = false;
  retryAfterMs = 0;
  /** Look for another node. */
  leave = false;
  /** One call of a shared request may be the cause. */
  split = false;

  with(policy: Partial<Failure>): this {
    return Object.assign(this, policy);
  }
}

const ELSEWHERE = { retry: true, leave: true };
const LOST = { ...ELSEWHERE, doubt: true };

/** The reasons of proto/src/error/reason.rs that these calls can get. Any other leaves a write in doubt. */
const REASONS = new Map<string, [ErrorKind, Partial<Failure>]>([
  ["NOT_LEADER", ["not_reachable", ELSEWHERE]],
  ["NO_LEADER", ["not_reachable", ELSEWHERE]],
  ["SHUTTING_DOWN", ["not_reachable", ELSEWHERE]],
  ["STARTING", ["not_reachable", ELSEWHERE]],
  ["OUTCOME_UNKNOWN", ["not_reachable", LOST]],
  ["NODE_SUSPECT", ["refused", ELSEWHERE]],
  ["OVERLOADED", ["overloaded", { retry: true }]],
  // The attempt's deadline can be earlier than the call's.
  ["DEADLINE", ["deadline", { retry: true }]],
  ["INDEX_NOT_REACHED", ["refused", { retry: true }]],
  ["DISK_FULL", ["refused", { retry: true, split: true }]],
  ["TOO_LARGE", ["invalid", { split: true }]],
  ["INVALID_FIELD", ["invalid", { split: true }]],
  ["PERMISSION_DENIED", ["refused", { split: true }]],
  // The other items of the request were processed.
  ["ARCHIVED", ["refused", { split: true, doubt: true }]],
  ["ORIGINAL_ARCHIVED", ["refused", { split: true, doubt: true }]],
  ["KEY_EXPIRED", ["refused", { split: true, doubt: true }]],
  ["CLUSTER_ID_MISMATCH", ["cluster_mismatch", { leave: true }]],
  ["UNAUTHENTICATED", ["refused", { leave: true }]],
  ["HISTORY_MISMATCH", ["refused", { leave: true }]],
  ["UNSUPPORTED", ["refused", {}]],
]);

const PERMANENT = [
  status.INVALID_ARGUMENT,
  status.NOT_FOUND,
  status.PERMISSION_DENIED,
  status.UNAUTHENTICATED,
  status.FAILED_PRECONDITION,
  status.OUT_OF_RANGE,
  status.UNIMPLEMENTED,
];

export function lost(message: string): Failure {
  return new Failure("not_reachable", message).with(LOST);
}

export function asFailure(error: unknown): Failure {
  return error instanceof Failure ? error : lost(`malformed response: ${messageOf(error)}`);
}

export function refused(refusal: { code: number; reason: string; message: string; retryAfterMs: number }): Failure {
  const { code, reason, message, retryAfterMs } = refusal;
  const [kind, policy] = REASONS.get(reason) ?? ["refused", { ...LOST, retry: code === status.UNAVAILABLE }];
  return new Failure(kind, message, reason).with({ ...policy, retryAfterMs });
}

/** A status without a Farthing reason came from the transport or a proxy, and says nothing about the outcome. */
export function fromStatus(address: string, { code, details, metadata }: StatusObject): Failure {
  const message = `${address}: ${details.replace(/\.? Resolution note: $/, "") || status[code]}`;
  const reason = reasonOf(metadata.get("grpc-status-details-bin")[0]);
  if (reason) {
    return refused({ code, reason, message, retryAfterMs: Number(metadata.get("grpc-retry-pushback-ms")[0]) || 0 });
  }
  if (code === status.DEADLINE_EXCEEDED) return new Failure("deadline", message).with(LOST);
  if (PERMANENT.includes(code)) return new Failure("refused", message, status[code]).with({ ...LOST, retry: false });
  return lost(message);
}

function reasonOf(details: string | Buffer | undefined): string | undefined {
  if (!Buffer.isBuffer(details)) return undefined;
  try {
    const detail = Status.decode(details).details.find(({ typeUrl }) => typeUrl.endsWith("/google.rpc.ErrorInfo"));
    const info = detail && ErrorInfo.decode(detail.value);
    return info?.domain === "farthing" ? info.reason : undefined;
  } catch {
    return undefined;
  }
}
