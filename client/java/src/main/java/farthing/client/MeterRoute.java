package farthing.client;

import com.google.protobuf.ByteString;
import farthing.edge.v1.MeterOuterClass.MeterReply;
import farthing.edge.v1.MeterOuterClass.MeterRequest;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * Where a transaction of a metered call goes first.
 *
 * @param edge null for the ledger
 * @param ticket from the hold, if the edge placed it
 */
record MeterRoute(Writes ledger, EdgeRoute edge, ByteString ticket) {
  /**
   * The decision on a hold, settlement or void.
   *
   * @param route where it was decided
   * @param payment null except with a hold's key conflict at an edge
   */
  record Step(TransactionResult result, MeterRoute route, PaymentView payment) {}

  /** With an edge, this uses the ledger only if the edge says so. */
  CompletableFuture<Step> send(Transaction transaction, Options options) {
    if (edge == null) {
      return Futures.checked(() -> ledger.createTransactions(List.of(transaction), options))
          .thenApply(results -> new Step(results.get(0), this, null));
    }
    long start = System.nanoTime();
    List<String> keys = List.of(transaction.key());
    var request =
        MeterRequest.newBuilder().setTransaction(transaction.wire).setTicket(ticket).build();
    Call.Spec<MeterReply, Optional<Step>> spec =
        new Call.Spec<>(options, () -> keys, (reply, doubt) -> decided(reply, doubt, keys));
    return Futures.checked(
            () ->
                new SingleCall<>(
                        edge,
                        "farthing.edge.v1.Meter/Transact",
                        request,
                        MeterReply::parseFrom,
                        spec)
                    .start())
        .exceptionallyCompose(failure -> EdgePayments.keyedFailure(transaction.key(), failure))
        .thenCompose(
            step ->
                step.isPresent()
                    ? CompletableFuture.completedFuture(step.get())
                    : new MeterRoute(ledger, null, ByteString.EMPTY)
                        .send(transaction, options.since(start)));
  }

  private Optional<Step> decided(MeterReply reply, boolean doubt, List<String> keys) {
    if (!reply.hasResult()) {
      return Optional.empty();
    }
    TransactionResult result = TransactionResult.from(List.of(reply.getResult()), 0).get(0);
    Writes.checkRefusal(result.refusal(), doubt, keys);
    PaymentView payment = reply.hasPayment() ? PaymentView.from(reply.getPayment()) : null;
    return Optional.of(new Step(result, new MeterRoute(ledger, edge, reply.getTicket()), payment));
  }
}
