package farthing.client;

import farthing.client.FarthingException.Kind;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * The deadline, retries and doubt of one call. After {@link #start}, it runs on the {@link Loop}.
 *
 * @param <R> the reply of a successful attempt
 * @param <T> the caller's result
 */
abstract class Call<R, T> {
  private static final long MIN_BACKOFF_NANOS = TimeUnit.MILLISECONDS.toNanos(10);
  private static final long MAX_BACKOFF_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

  /** A retry with less time than this would mostly turn a clear refusal into an unknown outcome. */
  private static final long MIN_RETRY_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

  /** Makes the result. {@code doubt} says that an earlier attempt may have been applied. */
  interface Finisher<R, T> {
    T finish(R reply, boolean doubt);
  }

  /** {@code references} gives the ids or keys of a write, and is null for a read. */
  record Spec<R, T>(Options options, Supplier<List<?>> references, Finisher<R, T> finisher) {}

  private final Loop loop;
  private final Spec<R, T> spec;
  private final long bytes;
  private final long deadline;
  private final CompletableFuture<T> future = new CompletableFuture<>();
  private Future<?> timer;
  private Failure lastFailure;
  private long backoffNanos = MIN_BACKOFF_NANOS;
  private boolean inFlight;
  private boolean doubt;
  private boolean ended;

  Call(Loop loop, Spec<R, T> spec, long bytes) {
    this.loop = loop;
    this.spec = spec;
    this.bytes = bytes;
    deadline = System.nanoTime() + spec.options.timeoutNanos();
  }

  /** Starts an attempt, which must call {@link #beginSending} before it sends. */
  abstract void attempt();

  /** Explains a timeout when no attempt has failed. */
  abstract Failure delay();

  final String traceparent() {
    return spec.options.traceparent();
  }

  boolean retries(Failure failure, boolean doubt) {
    return failure.has(Failure.Effect.RETRY);
  }

  final CompletableFuture<T> start() {
    if (!loop.reserve(bytes)) {
      return CompletableFuture.failedFuture(
          Failure.of(Kind.OVERLOADED, "the client's queue is full (queueBytes)").toException());
    }
    loop.execute(
        () -> {
          loop.calls.add(this);
          timer =
              loop.after(
                  remainingNanos(), () -> abort(lastFailure == null ? delay() : lastFailure));
          if (loop.closed()) {
            abort(Failure.CLOSED);
          } else {
            attempt();
          }
        });
    return future;
  }

  final boolean inDoubt() {
    return doubt;
  }

  final long remainingNanos() {
    return deadline - System.nanoTime();
  }

  /** Returns false if the call must not be sent any more. */
  final boolean beginSending() {
    inFlight = !ended && !loop.closed() && remainingNanos() > 0;
    return inFlight;
  }

  final void succeeded(R reply) {
    if (!end()) {
      return;
    }
    loop.callBack(
        () -> {
          try {
            future.complete(spec.finisher.finish(reply, doubt));
          } catch (UnknownOutcomeException error) {
            future.completeExceptionally(error);
          } catch (RuntimeException | LinkageError error) {
            report(Failure.malformed(error), true);
          }
        });
  }

  final void failed(Failure failure) {
    if (ended) {
      return;
    }
    inFlight = false;
    doubt |= failure.has(Failure.Effect.DOUBT);
    if (!retries(failure, doubt)) {
      abort(failure);
      return;
    }
    if (lastFailure == null || failure.kind() != Kind.DEADLINE) {
      lastFailure = failure;
    }
    long pause =
        Math.max(backoffNanos / 2, failure.retryAfterNanos())
            + ThreadLocalRandom.current().nextLong(backoffNanos / 2);
    backoffNanos = Math.min(2 * backoffNanos, MAX_BACKOFF_NANOS);
    if (remainingNanos() > pause + MIN_RETRY_NANOS) {
      loop.after(pause, this::retry);
    }
  }

  /** Tries again without a pause, and keeps the doubt of the failed attempt. */
  final void retryAtOnce(Failure failure) {
    doubt |= failure.has(Failure.Effect.DOUBT);
    retry();
  }

  /** Tries again after an attempt whose failure is accounted for. */
  final void retry() {
    inFlight = false;
    if (!ended) {
      attempt();
    }
  }

  void abort(Failure failure) {
    boolean mayBeApplied = doubt || inFlight;
    if (end()) {
      loop.callBack(() -> report(failure, mayBeApplied));
    }
  }

  private boolean end() {
    if (ended) {
      return false;
    }
    ended = true;
    timer.cancel(false);
    loop.calls.remove(this);
    loop.release(bytes);
    return true;
  }

  private void report(Failure failure, boolean mayBeApplied) {
    FarthingException error = failure.toException();
    future.completeExceptionally(
        mayBeApplied && spec.references != null
            ? UnknownOutcomeException.after(error, spec.references.get())
            : error);
  }
}
