package farthing.client;

import farthing.v1.BillingOuterClass;
import java.math.BigDecimal;
import java.util.UUID;

/**
 * What one transfer of a transaction moved.
 *
 * @param spender the label that it was spent under; empty unless the caller may read the wallet
 * @param suspended it went to its suspense account
 * @param isShare it pays a share, or takes one back
 */
public record Movement(
    UUID transferId,
    BigDecimal amount,
    Draw draw,
    String spender,
    boolean suspended,
    boolean isShare) {

  static Movement from(BillingOuterClass.Movement wire) {
    return new Movement(
        UUID.fromString(wire.getTransferId()),
        Decode.decimal(wire.getAmount()),
        Draw.from(wire.getDraw()),
        wire.getSpender(),
        wire.getSuspended(),
        wire.getIsShare());
  }
}
