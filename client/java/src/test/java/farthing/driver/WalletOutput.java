package farthing.driver;

import com.google.gson.JsonObject;
import farthing.client.SpendingLimit;
import farthing.client.StreamResult;
import farthing.client.WalletView;
import java.util.Map;

/** The shapes of the driver protocol that have more fields than their record has components. */
final class WalletOutput {
  private WalletOutput() {}

  static Object limit(SpendingLimit limit) {
    return with(limit, "resets_at_s", limit.resetsAt() / 1_000_000_000);
  }

  static Object streamResult(StreamResult result) {
    return with(result, "exceeded_limit", result.exceededLimit().map(WalletOutput::limit));
  }

  static Object wallet(WalletView wallet) {
    return Map.of(
        "cash", wallet.cash(),
        "credit", wallet.credit(),
        "grants",
            wallet.grants().stream()
                .map(grant -> with(grant, "starts_at_s", grant.startsAt() / 1_000_000_000))
                .toList(),
        "limits", wallet.limits().stream().map(WalletOutput::limit).toList(),
        "alert", wallet.alert());
  }

  static JsonObject with(Record components, String name, Object value) {
    JsonObject json = Output.GSON.toJsonTree(components).getAsJsonObject();
    json.add(name, Output.GSON.toJsonTree(value));
    return json;
  }
}
