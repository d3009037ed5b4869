package farthing.client;

import farthing.v1.BillingOuterClass;
import java.math.BigDecimal;
import java.util.List;
import java.util.UUID;

/** The part of a transfer's credit that belongs to one grant. */
public record GrantPart(UUID grantId, BigDecimal amount) {

  static List<GrantPart> from(BillingOuterClass.Draw wire) {
    return Decode.each(
        wire.getGrantsList(),
        part ->
            new GrantPart(UUID.fromString(part.getGrantId()), Decode.decimal(part.getAmount())));
  }
}
