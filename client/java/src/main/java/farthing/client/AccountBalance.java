package farthing.client;

import farthing.v1.BillingOuterClass;
import java.math.BigDecimal;
import java.util.UUID;

/**
 * An account as a transaction left it.
 *
 * @param balance includes granted credit
 * @param held the part that open holds reserve
 */
public record AccountBalance(UUID accountId, String name, BigDecimal balance, BigDecimal held) {

  static AccountBalance from(BillingOuterClass.AccountBalance wire) {
    return new AccountBalance(
        UUID.fromString(wire.getAccountId()),
        wire.getName(),
        Decode.decimal(wire.getBalance()),
        Decode.decimal(wire.getHeld()));
  }
}
