package farthing.client;

import farthing.v1.StreamsOuterClass;
import java.math.BigDecimal;
import java.util.Optional;
import java.util.UUID;

/**
 * A payment stream. Always: funded = paid + due + remaining + refunded.
 *
 * @param state "running", "dry", "paused" or "closed"
 * @param rate per second
 * @param arrears earned beyond the funding
 * @param runsDryAt a timestamp, or 0 if it is not running or lasts beyond 2262
 * @param asOf the timestamp of these amounts
 */
public record StreamView(
    UUID id,
    UUID payerId,
    UUID payeeId,
    String payerName,
    String payeeName,
    long ledger,
    String currency,
    String state,
    BigDecimal rate,
    BigDecimal funded,
    BigDecimal paid,
    BigDecimal due,
    BigDecimal remaining,
    BigDecimal refunded,
    BigDecimal arrears,
    long runsDryAt,
    long asOf) {
  static Optional<StreamView> find(StreamsOuterClass.StreamView wire) {
    return wire.getId().isEmpty() ? Optional.empty() : Optional.of(from(wire));
  }

  static StreamView from(StreamsOuterClass.StreamView wire) {
    return new StreamView(
        UUID.fromString(wire.getId()),
        UUID.fromString(wire.getPayerId()),
        UUID.fromString(wire.getPayeeId()),
        wire.getPayerName(),
        wire.getPayeeName(),
        Integer.toUnsignedLong(wire.getLedger()),
        wire.getCurrency(),
        wire.getState(),
        Decode.decimal(wire.getRate()),
        Decode.amount(wire.getFunded(), wire.getScale()),
        Decode.amount(wire.getPaid(), wire.getScale()),
        Decode.amount(wire.getDue(), wire.getScale()),
        Decode.amount(wire.getRemaining(), wire.getScale()),
        Decode.amount(wire.getRefunded(), wire.getScale()),
        Decode.amount(wire.getArrears(), wire.getScale()),
        wire.getRunsDryAt(),
        wire.getAsOf());
  }
}
