package farthing.client;

import com.google.protobuf.ByteString;
import farthing.edge.v1.RiskOuterClass.ReportRequest;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;

/** Pays at one edge, and falls back to the ledger. It is thread-safe. */
public final class Edge implements AutoCloseable {
  final EdgeRoute route;
  final Route cluster;
  final PackedWriter transfers;
  final ByteString token;
  final Options options;

  Edge(EdgeRoute route, Route cluster, PackedWriter transfers, ByteString token, Options options) {
    this.route = route;
    this.cluster = cluster;
    this.transfers = transfers;
    this.token = token;
    this.options = options;
  }

  /**
   * Returns a view that pays with an allowance's token, for callers whose roles do not permit the
   * debit.
   */
  public Edge withToken(byte[] token) {
    return new Edge(route, cluster, transfers, ByteString.copyFrom(token), options);
  }

  /** Returns a view whose calls carry a W3C trace context. A null or malformed value is dropped. */
  public Edge withTraceparent(String traceparent) {
    return new Edge(route, cluster, transfers, token, options.withTraceparent(traceparent));
  }

  /** Returns a view with another timeout, which includes the fallback. */
  public Edge withTimeout(Duration timeout) {
    return new Edge(route, cluster, transfers, token, options.withTimeout(Loop.nanos(timeout)));
  }

  /**
   * Pays once: at the edge if it can, and otherwise on the ledger under the same id. Only the edge
   * can enforce caps, so a payer with caps does not fall back while the edge is unreachable.
   *
   * <p>Check {@link Receipt#paid}. After an {@link UnknownOutcomeException}, pass the same payment
   * to the same edge again.
   *
   * <p>It serves plain transfers. {@link #payKeyed} takes account names and a key.
   */
  public CompletableFuture<Receipt> pay(Payment payment) {
    if (!payment.busy.compareAndSet(false, true)) {
      return CompletableFuture.failedFuture(payment.unknown("another call is making this payment"));
    }
    // The caller gets a copy, because cancelling the original would skip its action.
    return new PaymentFlow(this, payment)
        .run()
        .whenComplete((receipt, error) -> payment.busy.set(false))
        .copy();
  }

  /**
   * Pays at most once per key and debit account: at the edge, or on the ledger if the edge refers
   * the payment there. Check {@link KeyedReceipt#paid}.
   *
   * <p>While the edge is unreachable, the outcome is unknown. Repeat the call at the same edge,
   * from any process.
   */
  public CompletableFuture<KeyedReceipt> payKeyed(String key, NamedPayment payment) {
    return Futures.checked(() -> new EdgePayments(this).pay(key, payment));
  }

  /** Scores up to 1,000 payments. It pays and learns nothing. */
  public CompletableFuture<List<Assessment>> assess(List<NamedPayment> payments) {
    return Futures.checked(() -> new EdgePayments(this).assess(payments));
  }

  /**
   * Teaches the edge up to 1,000 transfers that were booked without it, and returns how many it
   * learned. Each call counts, so do not repeat it after an unknown outcome.
   */
  public CompletableFuture<Long> observe(Map<UUID, RiskContext> transfers) {
    return Futures.checked(() -> new EdgePayments(this).observe(transfers));
  }

  /** Reports a transfer in the ledger as fraud. A repeat changes nothing. */
  public CompletableFuture<FraudReport> report(UUID transfer) {
    return new EdgePayments(this)
        .report(ReportRequest.newBuilder().setTransferId(transfer.toString()), transfer);
  }

  /** Reports a payment of {@link #payKeyed} as fraud, once it is in the ledger. */
  public CompletableFuture<FraudReport> report(String key, String debitAccount) {
    return Futures.checked(
        () -> {
          var request =
              ReportRequest.newBuilder()
                  .setKey(Check.text(key))
                  .setDebitAccount(Check.account(debitAccount));
          return new EdgePayments(this).report(request, key);
        });
  }

  /** Closes the connection that this edge shares with its views. */
  @Override
  public void close() {
    route.close();
  }
}
