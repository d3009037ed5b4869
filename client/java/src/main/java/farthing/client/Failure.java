package farthing.client;

import com.google.protobuf.Any;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.rpc.ErrorInfo;
import com.google.rpc.RetryInfo;
import farthing.client.FarthingException.Kind;
import farthing.v1.Common.Refusal;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.protobuf.StatusProto;
import java.time.Duration;
import java.util.EnumSet;
import java.util.Set;

/** Why one attempt has no results, and what to do about it. */
record Failure(
    Kind kind, String reason, String message, Set<Effect> effects, long retryAfterNanos) {
  enum Effect {
    RETRY,
    /** The attempt may have been applied. */
    DOUBT,
    /** Another node or connection may do better. */
    RECONNECT,
    /** One call of a shared request may be the cause. */
    SEPARATE
  }

  static final Failure CLOSED = of(Kind.CLOSED, "the client is closed");
  static final Failure TIMED_OUT = of(Kind.DEADLINE, "timed out without a response", Effect.RETRY);

  static Failure of(Kind kind, String message, Effect... effects) {
    return new Failure(kind, "", message, Set.of(effects), 0);
  }

  static Failure unreachable(String message) {
    return of(Kind.NOT_REACHABLE, message, Effect.RETRY, Effect.RECONNECT);
  }

  static Failure lost(String message) {
    return unreachable(message).with(Effect.DOUBT);
  }

  static Failure malformed(Throwable cause) {
    return of(Kind.REFUSED, "malformed response: " + cause, Effect.DOUBT);
  }

  /** Interprets the reasons of proto/src/error/reason.rs. */
  static Failure refusal(String reason, String message, Status.Code code) {
    Failure failure =
        switch (reason) {
          case "NOT_LEADER", "NO_LEADER", "SHUTTING_DOWN", "STARTING", "NODE_SUSPECT" ->
              unreachable(message);
          case "OVERLOADED" -> of(Kind.OVERLOADED, message, Effect.RETRY);
          // This was the attempt's deadline. The call's may be later.
          case "DEADLINE" -> of(Kind.DEADLINE, message, Effect.RETRY);
          case "INVALID_FIELD", "TOO_LARGE" -> of(Kind.INVALID, message, Effect.SEPARATE);
          case "PERMISSION_DENIED" -> of(Kind.REFUSED, message, Effect.SEPARATE);
          case "DISK_FULL" -> of(Kind.REFUSED, message, Effect.SEPARATE, Effect.RETRY);
          // The other items of the request were processed.
          case "ARCHIVED", "ORIGINAL_ARCHIVED", "KEY_EXPIRED" ->
              of(Kind.REFUSED, message, Effect.SEPARATE, Effect.DOUBT);
          case "INDEX_NOT_REACHED" -> of(Kind.REFUSED, message, Effect.RETRY);
          case "CLUSTER_ID_MISMATCH" -> of(Kind.CLUSTER_MISMATCH, message, Effect.RECONNECT);
          case "UNSUPPORTED", "UNAUTHENTICATED", "HISTORY_MISMATCH" ->
              of(Kind.REFUSED, message, Effect.RECONNECT);
          default ->
              isTransient(reason, code)
                  ? lost(message)
                  : of(Kind.REFUSED, message, Effect.DOUBT, Effect.RECONNECT);
        };
    return new Failure(failure.kind, reason, message, failure.effects, 0);
  }

  private static boolean isTransient(String reason, Status.Code code) {
    return switch (code) {
      case UNAVAILABLE, ABORTED -> true;
      // Without a reason, these come from the transport or a proxy.
      case UNKNOWN, INTERNAL, CANCELLED, DEADLINE_EXCEEDED, RESOURCE_EXHAUSTED -> reason.isEmpty();
      default -> false;
    };
  }

  /** Interprets the status of a request that was sent. */
  static Failure from(String message, Status status, Metadata trailers) {
    String reason = "";
    long retryAfterNanos = 0;
    try {
      for (Any detail : StatusProto.fromStatusAndTrailers(status, trailers).getDetailsList()) {
        if (detail.is(ErrorInfo.class)) {
          ErrorInfo info = detail.unpack(ErrorInfo.class);
          reason = info.getDomain().equals("farthing") ? info.getReason() : reason;
        } else if (detail.is(RetryInfo.class)) {
          var delay = detail.unpack(RetryInfo.class).getRetryDelay();
          retryAfterNanos = Loop.nanos(Duration.ofSeconds(delay.getSeconds(), delay.getNanos()));
        }
      }
    } catch (InvalidProtocolBufferException | RuntimeException error) {
      return malformed(error);
    }
    return refusal(reason, message, status.getCode()).withRetryAfter(retryAfterNanos);
  }

  /** Interprets the refusal of a request on a stream. */
  static Failure from(String message, Refusal refusal) {
    Duration delay = Duration.ofMillis(Integer.toUnsignedLong(refusal.getRetryAfterMs()));
    return refusal(refusal.getReason(), message, Status.fromCodeValue(refusal.getCode()).getCode())
        .withRetryAfter(delay.toNanos());
  }

  private Failure withRetryAfter(long nanos) {
    return new Failure(kind, reason, message, effects, nanos);
  }

  boolean has(Effect effect) {
    return effects.contains(effect);
  }

  Failure with(Effect effect) {
    Set<Effect> all = EnumSet.of(effect);
    all.addAll(effects);
    return new Failure(kind, reason, message, all, retryAfterNanos);
  }

  /** Returns the same error without effects, so that it ends a call and adds no doubt. */
  Failure definite() {
    return new Failure(kind, reason, message, Set.of(), 0);
  }

  FarthingException toException() {
    return new FarthingException(
        kind, reason, reason.isEmpty() ? message : reason + ": " + message);
  }
}
