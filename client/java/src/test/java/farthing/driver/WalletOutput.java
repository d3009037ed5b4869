package farthing.driver;

import com.google.gson.JsonObject;
import farthing.client.Draw;
import farthing.client.GrantPart;
import farthing.client.Movement;
import farthing.client.SpendingLimit;
import farthing.client.StreamResult;
import farthing.client.TransactionResult;
import farthing.client.WalletView;
import java.util.List;
import java.util.Map;

/** The shapes of the driver protocol that have more fields than their record has components. */
final class WalletOutput {
  private WalletOutput() {}

  static Object draw(Draw draw, List<GrantPart> grants) {
    return with(draw, "grants", grants);
  }

  static Object movement(TransactionResult result, Movement movement) {
    return Map.of(
        "amount", movement.amount(),
        "draw", draw(movement.draw(), result.grants(movement)),
        "spender", result.spender(movement),
        "suspended", result.suspended(movement));
  }

  static Object limit(SpendingLimit limit) {
    return with(limit, "resets_at_s", limit.resetsAt() / 1_000_000_000);
  }

  static Object streamResult(StreamResult result) {
    return with(result, "exceeded_limit", result.exceededLimit().map(WalletOutput::limit));
  }

  static Object wallet(WalletView wallet) {
    var grants =
        wallet.grants().stream()
            .map(grant -> with(grant, "remainder_to_id", wallet.remainderToId(grant)));
    return Map.of(
        "cash", wallet.cash(),
        "credit", wallet.credit(),
        "grants", grants.toList(),
        "limits", wallet.limits().stream().map(WalletOutput::limit).toList(),
        "alert", wallet.alert().map(alert -> with(alert, "ignore_holds", wallet.ignoreHolds())));
  }

  private static JsonObject with(Record components, String name, Object value) {
    JsonObject json = Output.GSON.toJsonTree(components).getAsJsonObject();
    json.add(name, Output.GSON.toJsonTree(value));
    return json;
  }
}
