package farthing.client;

import farthing.v1.LifecycleOuterClass;
import java.math.BigDecimal;
import java.util.UUID;

/**
 * A payout in a list.
 *
 * @param status as in {@link Payout}
 * @param timestamp when its funds were first reserved
 */
public record PayoutView(
    UUID id,
    String status,
    BigDecimal amount,
    String currency,
    UUID debitAccountId,
    String payeeName,
    String payeeAccount,
    String remittance,
    long timestamp) {
  static PayoutView from(JsonFields json) {
    return new PayoutView(
        json.id("id"),
        json.text("status"),
        json.amount("amount"),
        json.text("currency"),
        json.id("debit_account_id"),
        json.text("payee_name"),
        json.text("payee_account"),
        json.text("remittance"),
        json.timestamp("reserved_at"));
  }

  static PayoutView from(LifecycleOuterClass.PayoutView wire) {
    return new PayoutView(
        UUID.fromString(wire.getId()),
        wire.getStatus(),
        Decode.amount(wire.getAmount(), wire.getScale()),
        wire.getCurrency(),
        UUID.fromString(wire.getDebitAccountId()),
        wire.getPayeeName(),
        wire.getPayeeAccount(),
        wire.getRemittance(),
        wire.getTimestamp());
  }
}
