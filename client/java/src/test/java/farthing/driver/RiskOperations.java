package farthing.driver;

import farthing.client.Assessment;
import farthing.client.Edge;
import farthing.client.KeyedReceipt;
import farthing.client.NamedPayment;
import farthing.client.RiskContext;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;

/** The operations of an edge's Payments service. */
final class RiskOperations {
  private RiskOperations() {}

  static CompletableFuture<?> run(Edge edge, Input in) {
    return switch (in.text("op")) {
      case "pay_keyed" ->
          edge.payKeyed(in.text("key"), payment(in.object("payment")))
              .thenApply(RiskOperations::receipt);
      case "assess" ->
          edge.assess(in.objects("payments", RiskOperations::payment))
              .thenApply(all -> all.stream().map(RiskOperations::assessment).toList());
      case "observe" ->
          edge.observe(
              in.objects("payments", item -> item).stream()
                  .collect(
                      Collectors.toMap(item -> item.id("transfer_id"), RiskOperations::context)));
      default ->
          in.has("transfer_id")
              ? edge.report(in.id("transfer_id"))
              : edge.report(in.text("key"), in.text("debit_account"));
    };
  }

  private static NamedPayment payment(Input in) {
    return NamedPayment.of(in.text("debit_account"), in.text("credit_account"), in.amount("amount"))
        .withContext(context(in))
        .withMetadata(in.metadata());
  }

  private static RiskContext context(Input payment) {
    Input in = payment.object("context");
    return RiskContext.empty()
        .withDeviceId(in.text("device_id"))
        .withNetwork(in.text("network"))
        .withCountry(in.text("country"))
        .withChannel(in.text("channel"));
  }

  private static Object receipt(KeyedReceipt receipt) {
    var json = Output.GSON.toJsonTree(receipt).getAsJsonObject();
    json.addProperty("via", receipt.byLedger() ? "ledger" : receipt.paid() ? "edge" : "refused");
    return json;
  }

  private static Object assessment(Assessment assessment) {
    return Map.of(
        "probability", assessment.score().map(Assessment.Score::probability),
        "action", assessment.action(),
        "error", assessment.error());
  }
}
