package farthing.driver;

import farthing.client.Client;
import farthing.client.Meter;
import farthing.client.Settlement;
import farthing.client.UnsettledException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;

/** The operations of the metering helper. */
final class MeterOperations {
  private final BlockingQueue<Object> handled = new LinkedBlockingQueue<>();

  void keep(UnsettledException error) {
    handled.add(Output.error(error));
  }

  CompletableFuture<?> run(Client client, Input in) {
    return switch (in.text("op")) {
      case "meter" ->
          CompletableFuture.supplyAsync(() -> meter(client, in), task -> new Thread(task).start());
      case "settle_call" -> client.settleCall(settlement(in)).thenApply(Output::result);
      case "void_call" -> client.voidCall(in.text("key")).thenApply(done -> true);
      default -> client.flush().thenApply(done -> takeHandled());
    };
  }

  private Object takeHandled() {
    List<Object> errors = new ArrayList<>();
    handled.drainTo(errors);
    return Map.of("handled", errors);
  }

  private static Object meter(Client client, Input in) {
    Map<String, Object> shown = new HashMap<>(Map.of("ran", false));
    var own = new IllegalStateException("the work failed");
    try {
      var result =
          client.meter(
              describe(in),
              call -> {
                shown.put("ran", true);
                for (Input charge : in.objects("charges", it -> it)) {
                  call.charge(charge.amount("cost"), charge.quantities());
                }
                if (in.text("end").equals("fail")) {
                  throw own;
                } else if (in.text("end").equals("cancel")) {
                  Thread.currentThread().interrupt();
                  throw new InterruptedException();
                }
                return null;
              });
      shown.put("result", result.settlement().map(Output::result));
    } catch (InterruptedException interrupted) {
      shown.put("failure", Map.of("error", "cancelled"));
    } catch (RuntimeException failure) {
      shown.put("failure", failure == own ? Map.of("error", "work") : Output.error(failure));
    }
    return shown;
  }

  private static Meter describe(Input in) {
    var meter =
        Meter.of(in.text("key"), in.text("debit"), in.text("credit"), in.amount("estimate"))
            .withShares(in.objects("shares", Input::share))
            .withSpenders(in.texts("spenders", label -> label))
            .withDescription(in.text("description"))
            .withMetadata(in.metadata());
    meter =
        in.has("timeout_s") ? meter.withTimeout(Duration.ofSeconds(in.number("timeout_s"))) : meter;
    return in.flag("background") ? meter.withBackground() : meter;
  }

  private static Settlement settlement(Input in) {
    var settlement =
        Settlement.of(in.text("key"), in.amount("cost"))
            .withShares(in.objects("shares", Input::share))
            .withQuantities(in.quantities());
    return in.has("used_at") ? settlement.withUsedAt(in.time("used_at")) : settlement;
  }
}
