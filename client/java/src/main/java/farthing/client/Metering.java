package farthing.client;

import java.lang.System.Logger.Level;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.function.Function;

/** Runs metered calls. All views of a client share one instance, and so its background queue. */
final class Metering {
  static final int MAX_BACKGROUND = 1024;
  private static final System.Logger LOG = System.getLogger(Client.class.getName());
  private static final SecureRandom NONCES = new SecureRandom();

  private final MeterRoute withoutTicket;
  private final Consumer<UnsettledException> onUnsettled;
  private final Set<CompletableFuture<?>> pending = new HashSet<>();
  private final List<UnsettledException> failures = new ArrayList<>();
  private boolean closed;

  /** {@code onUnsettled} is null if the application has no handler. */
  Metering(MeterRoute withoutTicket, Consumer<UnsettledException> onUnsettled) {
    this.withoutTicket = withoutTicket;
    this.onUnsettled = onUnsettled;
  }

  <T, E extends Exception> Meter.Result<T> run(Client client, Meter meter, Meter.Work<T, E> work)
      throws E {
    checkInterrupt();
    Meter.Call call = Futures.await(hold(client, meter));
    T value;
    try {
      value = work.run(call);
      if (call.end().isEmpty()) {
        checkInterrupt();
      }
    } catch (Throwable failure) {
      Futures.join(end(client, call, true));
      throw failure;
    }
    return new Meter.Result<>(value, Futures.join(end(client, call, false)));
  }

  <T> CompletableFuture<Meter.Result<T>> runAsync(
      Client client, Meter meter, Function<Meter.Call, ? extends CompletionStage<T>> work) {
    var result = new CompletableFuture<Meter.Result<T>>();
    hold(client, meter)
        .thenCompose(
            call ->
                result.isDone()
                    ? result
                    : endAfter(
                        client, call, CompletableFuture.completedFuture(call).thenCompose(work)))
        .whenComplete(
            (done, failure) -> {
              if (failure == null) {
                result.complete(done);
              } else if (!result.completeExceptionally(failure)) {
                report(failure);
              }
            });
    return result;
  }

  private <T> CompletableFuture<Meter.Result<T>> endAfter(
      Client client, Meter.Call call, CompletableFuture<T> work) {
    return work.handle((value, failure) -> failure != null)
        .thenCompose(failed -> end(client, call, failed))
        .thenCompose(settlement -> work.thenApply(value -> new Meter.Result<>(value, settlement)));
  }

  private static void checkInterrupt() {
    if (Thread.currentThread().isInterrupted()) {
      throw new CancellationException("the thread was interrupted");
    }
  }

  private CompletableFuture<Meter.Call> hold(Client client, Meter meter) {
    // Only this attempt's retries replay the hold, so a repeated request gets no free work.
    return withoutTicket
        .send(meter.hold.withNonce(NONCES.nextLong() | 1), client.options())
        .thenCompose(
            step -> {
              if (step.result().status().equals("key_conflict")) {
                return alreadyMetered(client, meter.key(), step);
              }
              step.result().orThrow();
              return CompletableFuture.completedFuture(new Meter.Call(meter, step.route()));
            });
  }

  private static <T> CompletableFuture<T> alreadyMetered(
      Client client, String key, MeterRoute.Step step) {
    if (step.route().edge() != null) {
      return CompletableFuture.failedFuture(new AlreadyMeteredException(key, step.payment(), null));
    }
    // A stale read could miss the other attempt.
    return client
        .with(Reads.LINEARIZABLE.toBuilder())
        .lookups()
        .getPaymentByKey(key)
        .handle(
            (payment, failure) -> {
              throw failure == null
                  ? new AlreadyMeteredException(key, payment.orElse(null), null)
                  : new AlreadyMeteredException(key, null, Futures.unwrap(failure));
            });
  }

  /**
   * Completes when the caller may go on. It never fails after failed work, whose own error must
   * reach the caller.
   */
  private CompletableFuture<Optional<TransactionResult>> end(
      Client client, Meter.Call call, boolean failed) {
    Optional<Settlement> settlement = call.end();
    if (!failed && settlement.isEmpty()) {
      return CompletableFuture.failedFuture(
          Check.invalid(
              "the work recorded no cost, so its hold stays open; charge 0 for a free call"));
    }
    CompletableFuture<Optional<TransactionResult>> finished =
        settlement.isPresent()
            ? settle(client, call.route, settlement.get()).thenApply(Optional::of)
            : release(client, call.route, call.meter.key());
    var reported = new CompletableFuture<Optional<TransactionResult>>();
    boolean queued;
    boolean full;
    synchronized (this) {
      full = pending.size() >= MAX_BACKGROUND;
      queued = call.meter.background && !closed && pending.add(reported);
    }
    if (!queued && !failed) {
      return finished;
    }
    finished
        .exceptionally(
            failure -> {
              report(failure);
              return null;
            })
        .whenComplete(
            (result, failure) -> {
              synchronized (this) {
                pending.remove(reported);
              }
              reported.complete(Optional.empty());
            });
    return queued && !full ? CompletableFuture.completedFuture(Optional.empty()) : reported;
  }

  private static CompletableFuture<Optional<TransactionResult>> release(
      Client client, MeterRoute route, String key) {
    return voidCall(client, route, key)
        .handle(
            (done, failure) -> {
              if (failure != null) {
                LOG.log(
                    Level.WARNING,
                    "the hold of call " + key + " was not voided, and stays until it expires",
                    failure);
              }
              return Optional.empty();
            });
  }

  CompletableFuture<TransactionResult> settle(Client client, Settlement settlement) {
    return settle(client, withoutTicket, settlement);
  }

  private static CompletableFuture<TransactionResult> settle(
      Client client, MeterRoute route, Settlement settlement) {
    return route
        .send(settlement.transaction(), client.options())
        .thenApply(step -> step.result().orThrow())
        .exceptionally(
            failure -> {
              throw new UnsettledException(settlement, Futures.unwrap(failure));
            });
  }

  CompletableFuture<Void> voidCall(Client client, String key) {
    return voidCall(client, withoutTicket, key);
  }

  private static CompletableFuture<Void> voidCall(Client client, MeterRoute route, String key) {
    return Futures.checked(
            () ->
                route.send(
                    Transaction.of(Check.callKey(key) + ":void", Leg.voidByKey(key)),
                    client.options()))
        .thenAccept(
            step -> {
              if (!step.result().status().equals("pending_transfer_expired")) {
                step.result().orThrow();
              }
            });
  }

  /** Takes a failure that no caller receives, and keeps it if it is that of a settlement. */
  private void report(Throwable failure) {
    if (!(Futures.unwrap(failure) instanceof UnsettledException unsettled)) {
      return;
    }
    if (onUnsettled != null) {
      try {
        onUnsettled.accept(unsettled);
        return;
      } catch (RuntimeException | Error handlerFailure) {
        LOG.log(Level.ERROR, "the onUnsettled handler failed", handlerFailure);
      }
    }
    LOG.log(Level.ERROR, unsettled.getMessage(), unsettled);
    synchronized (this) {
      if (failures.size() < MAX_BACKGROUND) {
        failures.add(unsettled);
      }
    }
  }

  synchronized CompletableFuture<Void> flush() {
    return CompletableFuture.allOf(pending.toArray(CompletableFuture<?>[]::new))
        .thenRun(this::throwFailures);
  }

  synchronized CompletableFuture<Void> close() {
    closed = true;
    return flush();
  }

  private synchronized void throwFailures() {
    if (!failures.isEmpty()) {
      UnsettledException first = failures.remove(0);
      failures.forEach(first::addSuppressed);
      failures.clear();
      throw first;
    }
  }
}
