package farthing.driver;

import farthing.client.NewPayout;
import farthing.client.PayoutQuery;
import farthing.client.Payouts;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;

/** The operations of the payouts client. */
final class PayoutOperations {
  private PayoutOperations() {}

  static CompletableFuture<?> run(Input in) {
    Payouts payouts =
        connect(in).withTimeout(in.deadline()).withTraceparent(in.text("traceparent"));
    CompletableFuture<?> call =
        switch (in.text("op")) {
          case "payouts_create" -> payouts.create(in.text("key"), payout(in));
          case "payouts_get" -> payouts.get(in.id("id"));
          case "payouts_cancel" -> payouts.cancel(in.id("id"));
          default -> Driver.rows(in, payouts.list(query(in)), row -> row);
        };
    return call.whenComplete((result, error) -> payouts.close());
  }

  static PayoutQuery query(Input in) {
    var query = PayoutQuery.all().withStatus(in.text("status"));
    return in.has("account") ? query.withAccount(in.text("account")) : query;
  }

  private static Payouts connect(Input in) {
    try {
      return in.has("ca")
          ? Payouts.of(
              in.text("gateway"), in.text("api_key"), Files.readString(Path.of(in.text("ca"))))
          : Payouts.of(in.text("gateway"), in.text("api_key"));
    } catch (IOException error) {
      throw new UncheckedIOException(error);
    }
  }

  private static NewPayout payout(Input in) {
    return NewPayout.of(
            in.text("debit_account"),
            in.amount("amount"),
            in.text("currency"),
            party(in.object("payer")),
            party(in.object("payee")))
        .withRemittance(in.text("remittance"));
  }

  private static NewPayout.Party party(Input in) {
    return new NewPayout.Party(in.text("name"), in.text("account"));
  }
}
