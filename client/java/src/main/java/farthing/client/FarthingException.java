package farthing.client;

import com.google.gson.annotations.JsonAdapter;

/** A failed call. Nothing was applied, unless its kind is UNKNOWN_OUTCOME or ARCHIVED. */
@JsonAdapter(ResultAdapters.class)
public sealed class FarthingException extends RuntimeException
    permits KeyConflictException, UnknownOutcomeException {
  private static final long serialVersionUID = 1;

  /** The cause of a failure. */
  public enum Kind {
    /** The write may have been applied. Resend it with the same ids or keys. */
    UNKNOWN_OUTCOME,
    /**
     * An earlier request applied this key or id, and its result is archived. Treat it as done, and
     * never send it under a new one. The other transfers of a plain batch were processed.
     */
    ARCHIVED,
    /**
     * The ledger or an edge declined an item. The reason is its status. A transaction's key keeps
     * this result, and a repeat returns it.
     */
    DECLINED,
    /**
     * The call was refused, because its input is malformed, too large, or names a missing or closed
     * account. It did not use its key.
     */
    INVALID,
    /** A certificate file is missing or unusable. */
    IDENTITY,
    /** The endpoints belong to another cluster. */
    CLUSTER_MISMATCH,
    /** No node or leader was available until the deadline. */
    NOT_REACHABLE,
    /** The client's queue is full, or the server's was until the deadline. */
    OVERLOADED,
    /** The call timed out with no more specific cause. */
    DEADLINE,
    /**
     * The server refused the call for another reason, such as PERMISSION_DENIED. It did not use its
     * key. With KEY_EXPIRED, an earlier call may have applied the dated key: check the archive
     * before you use a new one.
     */
    REFUSED,
    /** The client was closed. */
    CLOSED
  }

  private final Kind kind;
  private final String reason;
  private final String declineCause;

  FarthingException(Kind kind, String reason, String message) {
    this(kind, reason, "", message);
  }

  FarthingException(Kind kind, String reason, String declineCause, String message) {
    super(message);
    this.kind = kind;
    this.reason = reason;
    this.declineCause = declineCause;
  }

  public Kind kind() {
    return kind;
  }

  /** Returns a stable code such as PERMISSION_DENIED or exceeds_credits, or an empty string. */
  public String reason() {
    return reason;
  }

  /** Returns the {@link TransactionResult#cause} of a decline, or an empty string. */
  public String declineCause() {
    return declineCause;
  }

  /** Whether an item met archived history, so that a retry gets the same error. */
  boolean metArchive() {
    return reason.equals("ARCHIVED")
        || reason.equals("ORIGINAL_ARCHIVED")
        || reason.equals("KEY_EXPIRED");
  }

  static boolean mayBeApplied(Throwable error) {
    return error instanceof FarthingException known
        && (known.kind == Kind.UNKNOWN_OUTCOME || known.kind == Kind.ARCHIVED);
  }

  static FarthingException declined(String status, String detail) {
    return declined(status, "", detail);
  }

  static FarthingException declined(String status, String cause, String detail) {
    if (status.equals("key_conflict")) {
      return new KeyConflictException(status);
    }
    return new FarthingException(Kind.DECLINED, status, cause, "declined: " + status + detail);
  }
}
