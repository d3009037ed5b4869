package farthing.client;

import farthing.v1.BillingOuterClass;
import java.math.BigDecimal;
import java.util.UUID;

/**
 * What one transfer of a transaction moved. {@link TransactionResult} has its grants and spender,
 * and says whether it was suspended.
 */
public record Movement(UUID transferId, BigDecimal amount, Draw draw) {

  static Movement from(BillingOuterClass.Movement wire) {
    return new Movement(
        UUID.fromString(wire.getTransferId()),
        Decode.decimal(wire.getAmount()),
        Draw.from(wire.getDraw()));
  }
}
