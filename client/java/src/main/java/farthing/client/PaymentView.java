package farthing.client;

import com.google.gson.annotations.JsonAdapter;
import farthing.v1.BooksOuterClass;
import java.math.BigDecimal;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;

/**
 * A charge or a hold, with all that followed it. Amounts have the ledger's scale.
 *
 * @param id the id of its first transfer: the charge or the hold. A refund can name it
 * @param status "held", "paid", "partly_refunded", "refunded", "voided", "expired" or "declined"
 * @param key the key of its first step. It is empty outside the key space, unless the caller has
 *     {@code support}
 * @param client the principal that sent its first step, under the same condition as {@link #key}
 * @param description that of its charge or settlement, or else of its hold, as is the metadata
 * @param held what its hold reserved, also once it has ended
 * @param charged what was collected, before refunds
 * @param paidByCredit the part of the charge that granted credit paid
 * @param shared the part of the charge that went to the shares, before refunds
 * @param shortfall the part of the cost that could not be collected
 * @param debt the part of the charge that became debt
 * @param shares those whose payee or recipient the caller may read
 * @param timeline oldest first, with at most 1,000 refunds
 * @param decline the details of its decline, if the status is "declined"
 * @param spenders as in {@link TransferView#spenders}
 * @param quantities those of its charge or settlement
 * @param usedAt the time of use that its charge or settlement stated
 */
public record PaymentView(
    UUID id,
    String status,
    String key,
    String client,
    String description,
    Map<String, String> metadata,
    @JsonAdapter(value = OptionalAdapters.Fallback.class, nullSafe = false) Optional<UUID> payerId,
    String payerName,
    @JsonAdapter(value = OptionalAdapters.Fallback.class, nullSafe = false) Optional<UUID> payeeId,
    String payeeName,
    String currency,
    BigDecimal held,
    BigDecimal charged,
    BigDecimal paidByCredit,
    BigDecimal shared,
    BigDecimal refunded,
    BigDecimal shortfall,
    BigDecimal debt,
    List<PaidShare> shares,
    List<Step> timeline,
    @JsonAdapter(value = OptionalAdapters.Fallback.class, nullSafe = false)
        Optional<DeclineView> decline,
    List<String> spenders,
    Map<String, Long> quantities,
    @JsonAdapter(value = OptionalAdapters.Time.class, nullSafe = false) Optional<Instant> usedAt) {

  /**
   * What one recipient got of the payment.
   *
   * @param refunded what refunds have taken back
   */
  public record PaidShare(
      UUID accountId, String accountName, BigDecimal amount, BigDecimal refunded) {

    static PaidShare from(BooksOuterClass.PaymentShare wire) {
      return new PaidShare(
          UUID.fromString(wire.getAccountId()),
          wire.getAccountName(),
          Decode.decimal(wire.getAmount()),
          Decode.decimal(wire.getRefunded()));
    }
  }

  /**
   * One entry in the timeline. Its key and client are shown like those of the payment.
   *
   * @param kind "held", "charged", "voided", "expired", "refunded" or "declined"
   * @param transferId empty for an expiry or a decline
   */
  public record Step(
      String kind,
      long timestamp,
      BigDecimal amount,
      @JsonAdapter(value = OptionalAdapters.Fallback.class, nullSafe = false)
          Optional<UUID> transferId,
      String key,
      String client,
      String description) {

    static Step from(BooksOuterClass.PaymentStep wire) {
      return new Step(
          wire.getKind(),
          wire.getTimestamp(),
          Decode.decimal(wire.getAmount()),
          Decode.optionalId(wire.getTransferId()),
          wire.getKey(),
          wire.getClient(),
          wire.getDescription());
    }
  }

  static PaymentView from(BooksOuterClass.PaymentView wire) {
    return new PaymentView(
        Decode.optionalId(wire.getId()).orElse(Ids.NONE),
        wire.getStatus(),
        wire.getKey(),
        wire.getClient(),
        wire.getDescription(),
        wire.getMetadataMap(),
        Decode.optionalId(wire.getPayerId()),
        wire.getPayerName(),
        Decode.optionalId(wire.getPayeeId()),
        wire.getPayeeName(),
        wire.getCurrency(),
        Decode.decimal(wire.getHeld()),
        Decode.decimal(wire.getCharged()),
        Decode.decimal(wire.getPaidByCredit()),
        Decode.decimal(wire.getShared()),
        Decode.decimal(wire.getRefunded()),
        Decode.decimal(wire.getShortfall()),
        Decode.decimal(wire.getDebt()),
        Decode.each(wire.getSharesList(), PaidShare::from),
        Decode.each(wire.getTimelineList(), Step::from),
        wire.hasDecline() ? Optional.of(DeclineView.from(wire.getDecline())) : Optional.empty(),
        List.copyOf(wire.getSpendersList()),
        wire.getQuantitiesMap(),
        Decode.optionalTime(wire.getUsedAt()));
  }
}
