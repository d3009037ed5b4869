package farthing.client;

import com.google.protobuf.ByteString;
import com.google.protobuf.MessageLite;
import farthing.client.FarthingException.Kind;
import farthing.edge.v1.RiskOuterClass.AssessReply;
import farthing.edge.v1.RiskOuterClass.AssessRequest;
import farthing.edge.v1.RiskOuterClass.ObserveReply;
import farthing.edge.v1.RiskOuterClass.ObserveRequest;
import farthing.edge.v1.RiskOuterClass.PayReply;
import farthing.edge.v1.RiskOuterClass.PayRequest;
import farthing.edge.v1.RiskOuterClass.ReportReply;
import farthing.edge.v1.RiskOuterClass.ReportRequest;
import farthing.v1.ImportsOuterClass.ImportTransfersReply;
import farthing.v1.ImportsOuterClass.ImportTransfersRequest;
import farthing.v1.TransfersOuterClass.CreateTransferStatus;
import java.time.Duration;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/** The calls of an edge's Payments service. Paying follows client/src/edge/keyed.rs. */
record EdgePayments(Edge edge) {
  private static final String SERVICE = "farthing.edge.v1.Payments/";
  private static final Set<Kind> UNANSWERED =
      Set.of(Kind.NOT_REACHABLE, Kind.OVERLOADED, Kind.DEADLINE);

  private record Decided(PayReply reply, Receipt receipt, Payment payment) {
    static Decided from(PayReply reply) {
      byte[] packed = reply.getTransfer().toByteArray();
      Check.that(packed.length == PackedItem.BYTES, "a decision has no transfer");
      return new Decided(
          reply,
          PaymentFlow.receipt(PaymentFlow.answered(reply.getDecision())),
          new Payment(new Transfer(PackedItem.littleEndian(packed))));
    }

    KeyedReceipt conclude(Receipt last) {
      return new KeyedReceipt(
          last.paid(),
          last.byLedger(),
          last.status(),
          payment.transfer.id(),
          reply.getReplayed() || reply.getBookedAt() != 0,
          HexFormat.of().formatHex(receipt.verdict().toByteArray()));
    }
  }

  CompletableFuture<KeyedReceipt> pay(String key, NamedPayment payment) {
    long deadline = System.nanoTime() + edge.options.timeoutNanos();
    var request =
        PayRequest.newBuilder()
            .setKey(Check.text(key))
            .setPayment(payment.wire)
            .putAllMetadata(payment.metadata)
            .setRight(edge.token);
    return call(
            "Pay",
            request,
            () -> List.of(key),
            response -> Decided.from(PayReply.parseFrom(response)))
        .exceptionallyCompose(failure -> keyedFailure(key, failure))
        .thenCompose(
            decided -> complete(key, payment, decided, deadline).thenApply(decided::conclude))
        // Cancelling the original would skip the fallback.
        .copy();
  }

  /** Without a response the outcome is unknown: only the edge knows whether the key was used. */
  static <T> CompletableFuture<T> keyedFailure(String key, Throwable failure) {
    RuntimeException error = Futures.unwrap(failure);
    return CompletableFuture.failedFuture(
        error instanceof FarthingException known && UNANSWERED.contains(known.kind())
            ? new UnknownOutcomeException(error.getMessage(), List.of(key))
            : error);
  }

  private CompletableFuture<Receipt> complete(
      String key, NamedPayment payment, Decided decided, long deadline) {
    if (!decided.receipt.paid() && decided.reply.getBookedAt() != 0) {
      return CompletableFuture.completedFuture(PaymentFlow.SETTLED);
    }
    if (decided.receipt.paid() || !decided.reply.getFallBack()) {
      return CompletableFuture.completedFuture(decided.receipt);
    }
    // The fallback of an earlier call may have been applied.
    decided.payment.maybeOnLedger = decided.reply.getReplayed();
    var booked = book(key, payment, decided.payment.transfer, deadline);
    Duration remaining = Duration.ofNanos(deadline - System.nanoTime());
    return new PaymentFlow(edge.withTimeout(remaining), decided.payment).runReferred(booked);
  }

  /** Sends a payment that the edge left to the ledger, with its key and metadata. */
  private CompletableFuture<List<Outcome>> book(
      String key, NamedPayment payment, Transfer transfer, long deadline) {
    var request = ImportTransfersRequest.newBuilder().setEdgeKey(key);
    request
        .addTransfersBuilder()
        .setTransfer(ByteString.copyFrom(transfer.bytes.array()))
        .putAllMetadata(payment.metadata);
    Options remaining = edge.options.withTimeout(deadline - System.nanoTime());
    Call.Spec<Integer, List<Outcome>> spec =
        new Call.Spec<>(remaining, () -> List.of(transfer.id()), EdgePayments::outcomes);
    Connection.Reader<Integer> status =
        response ->
            Decode.exactly(1, ImportTransfersReply.parseFrom(response).getStatusesList()).get(0);
    return new SingleCall<>(
            edge.cluster, "farthing.v1.Imports/ImportTransfers", request.build(), status, spec)
        .start();
  }

  private static List<Outcome> outcomes(int code, boolean doubt) {
    String status =
        Decode.name(CreateTransferStatus.forNumber(code), "CREATE_TRANSFER_STATUS_", code);
    boolean ok = status.equals("created") || status.equals("exists");
    return List.of(new Outcome(ok, ok && doubt ? "created" : status, "", 0, 0));
  }

  CompletableFuture<List<Assessment>> assess(List<NamedPayment> given) {
    List<NamedPayment> items = Check.items(given, Check.MAX_BILLING_ITEMS);
    return call(
        "Assess",
        AssessRequest.newBuilder().addAllPayments(Decode.each(items, item -> item.wire)),
        null,
        response ->
            Decode.each(
                Decode.exactly(items.size(), AssessReply.parseFrom(response).getAssessmentsList()),
                Assessment::from));
  }

  CompletableFuture<Long> observe(Map<UUID, RiskContext> payments) {
    List<UUID> ids = Check.items(List.copyOf(payments.keySet()), Check.MAX_BILLING_ITEMS);
    var request = ObserveRequest.newBuilder();
    payments.forEach(
        (id, context) ->
            request.addPaymentsBuilder().setTransferId(id.toString()).setContext(context.wire));
    Call.Spec<ObserveReply, Long> spec =
        new Call.Spec<>(edge.options, () -> ids, (reply, doubt) -> reply.getLearnedCount());
    return new SingleCall<>(
        edge.route, SERVICE + "Observe", request.build(), ObserveReply::parseFrom, spec) {
      @Override
      boolean retries(Failure failure, boolean doubt) {
        return !doubt && super.retries(failure, doubt);
      }
    }.start();
  }

  CompletableFuture<FraudReport> report(ReportRequest.Builder request, Object reference) {
    return call(
        "Report",
        request,
        () -> List.of(reference),
        response -> FraudReport.from(ReportReply.parseFrom(response)));
  }

  private <T> CompletableFuture<T> call(
      String method,
      MessageLite.Builder request,
      Supplier<List<?>> references,
      Connection.Reader<T> reader) {
    Call.Spec<T, T> spec = new Call.Spec<>(edge.options, references, (reply, doubt) -> reply);
    return new SingleCall<>(edge.route, SERVICE + method, request.build(), reader, spec).start();
  }
}
