package farthing.client;

import com.google.gson.annotations.JsonAdapter;
import farthing.edge.v1.RiskOuterClass;
import java.util.Optional;
import java.util.UUID;

/**
 * The result of reporting fraud.
 *
 * @param transferId empty if the ledger does not have the payment, or the caller may not report it
 * @param replayed it had been reported before
 */
public record FraudReport(
    @JsonAdapter(value = OptionalAdapters.Fallback.class, nullSafe = false)
        Optional<UUID> transferId,
    boolean replayed) {

  static FraudReport from(RiskOuterClass.ReportReply wire) {
    return new FraudReport(Decode.optionalId(wire.getTransferId()), wire.getReplayed());
  }
}
