import type { DeclineCause, TransactionResult } from "./billing/types.js";

/**
 * Only after `unknown_outcome`, `archived`, `already_metered` or `unsettled` may money have moved.
 * After `refused` with `KEY_EXPIRED`, an earlier call may have applied the dated key: check the archive before you use a new one.
 */
export type ErrorKind =
  | "unknown_outcome"
  | "archived"
  | "invalid"
  | "identity"
  | "cluster_mismatch"
  | "not_reachable"
  | "overloaded"
  | "deadline"
  | "refused"
  | "declined"
  | "key_conflict"
  | "already_metered"
  | "unsettled"
  | "cancelled"
  | "closed";

export class FarthingError extends Error {
  override name = "FarthingError";

  constructor(
    readonly kind: ErrorKind,
    message: string,
    /** The server's stable error code, such as `PERMISSION_DENIED`. */
    readonly reason?: string,
  ) {
    super(message);
  }
}

/** Whether an item met archived history, so that a retry gets the same error. */
export function isArchiveReason(reason: string | undefined): boolean {
  return reason === "ARCHIVED" || reason === "ORIGINAL_ARCHIVED" || reason === "KEY_EXPIRED";
}

/**
 * The write may have been applied. Resend it with the same ids or keys, unless `reason` is `ORIGINAL_ARCHIVED`:
 * a retry gets that again.
 */
export class UnknownOutcomeError extends FarthingError {
  override name = "UnknownOutcomeError";

  constructor(
    /** The UUID, key, account name or ledger number of each item. */
    readonly references: readonly string[],
    cause: string,
    reason?: string,
  ) {
    super("unknown_outcome", reason ? cause : `outcome unknown; resend with the same ids or keys: ${cause}`, reason);
  }
}

/**
 * An earlier request applied this key or id, and its result is archived. Treat it as done: do not retry, and never send it
 * under a new key or id. The other transfers of a plain batch were processed.
 */
export class ArchivedError extends FarthingError {
  override name = "ArchivedError";

  constructor(message: string) {
    super("archived", message, "ARCHIVED");
  }
}

/**
 * The ledger decided against a transaction or another single change, and its key keeps that result.
 * A request that is invalid or not permitted is refused instead, with the kind `invalid` or `refused`, and its key is unused.
 */
export class DeclinedError extends FarthingError {
  override name = "DeclinedError";
  /** As in the result: unset if the status says it all. */
  declare readonly cause?: DeclineCause;

  constructor(
    readonly result: TransactionResult,
    subject = "transaction",
  ) {
    super("declined", `${subject} declined: ${result.status}`, result.status);
    if (result.cause) this.cause = result.cause;
  }
}

/** The key was used with other content. This is no decline: a caller who tried again under a new key could pay twice. */
export class KeyConflictError extends FarthingError {
  constructor() {
    super("key_conflict", "the key was used with other content, which may have been applied: look up its first use");
  }
}

/** Returns a successful result, and throws for any other. */
export function applied<T extends TransactionResult>(result: T): T {
  if (result.ok) return result;
  if (result.status === "key_conflict") throw new KeyConflictError();
  if (!result.refusal) throw new DeclinedError(result);
  const { reason, message } = result.refusal;
  if (reason === "ARCHIVED") throw new ArchivedError(message);
  throw new FarthingError(reason === "INVALID_FIELD" ? "invalid" : "refused", message, reason);
}

export function checkSignal(signal: AbortSignal | undefined): void {
  if (signal !== undefined && !signal?.addEventListener) throw invalid("signal must be an AbortSignal");
  if (signal?.aborted) throw new FarthingError("cancelled", "the call was cancelled");
}

export function invalid(message: string): FarthingError {
  return new FarthingError("invalid", message);
}

export function hasKind(error: unknown, ...kinds: ErrorKind[]): error is FarthingError {
  return error instanceof FarthingError && kinds.includes(error.kind);
}

export function messageOf(error: unknown): string {
  return error instanceof Error ? error.message : String(error);
}
