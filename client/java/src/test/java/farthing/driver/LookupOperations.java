package farthing.driver;

import farthing.client.FoundTransactions;
import farthing.client.Lookups;
import farthing.client.PayoutDetails;
import farthing.client.TransactionView;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/** The operations of the lookups for support staff. */
final class LookupOperations {
  private LookupOperations() {}

  static CompletableFuture<?> run(Lookups lookups, Input in) {
    return switch (in.text("op")) {
      case "find_transaction" ->
          lookups
              .findTransaction(in.id("id"))
              .thenApply(found -> found.map(LookupOperations::transaction));
      case "find_by_key" ->
          lookups
              .findByKey(in.text("key"), in.text("client"))
              .thenApply(LookupOperations::transactions);
      case "get_payment" ->
          (in.has("id")
                  ? lookups.getPayment(in.id("id"))
                  : lookups.getPaymentByKey(in.text("key"), in.text("client")))
              .thenApply(found -> found.map(Output::payment));
      case "list_declines" ->
          Driver.rows(
              in, lookups.declines(in.text("account"), BookOperations.range(in)), row -> row);
      default ->
          lookups.findPayout(in.id("id")).thenApply(found -> found.map(LookupOperations::payout));
    };
  }

  private static Object transactions(FoundTransactions found) {
    return Map.of(
        "transactions",
        found.transactions().stream().map(LookupOperations::transaction).toList(),
        "searched",
        found.searched());
  }

  private static Object transaction(TransactionView transaction) {
    var json = WalletOutput.with(transaction, "used_at_s", Output.seconds(transaction.usedAt()));
    json.add(
        "legs",
        Output.GSON.toJsonTree(transaction.legs().stream().map(Output::transferView).toList()));
    return json;
  }

  private static Object payout(PayoutDetails details) {
    var json = Output.GSON.toJsonTree(details.payout()).getAsJsonObject();
    json.addProperty("debit_account_name", details.debitAccountName());
    return json;
  }
}
