package farthing.client;

import com.google.gson.annotations.JsonAdapter;
import farthing.v1.BillingOuterClass;
import java.math.BigDecimal;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;

/**
 * A transfer with its billing details. Amounts have the ledger's scale.
 *
 * @param key the transaction's key; empty outside the sender's key space
 * @param originalId what a capture, void or refund refers to
 * @param refunded the total of its refunds so far
 * @param draw its credit, shortfall and debt; empty if only cash moved, and in full
 * @param spender the first of its spenders, or ""
 * @param payeeControls it is a hold that only its payee can capture or void
 * @param hasKey it has a key, shown or not
 * @param transactionId its transaction, for {@link Lookups#findTransaction}. A plain transfer has
 *     its own id
 * @param label what Farthing booked it for, such as "Payout", or "" for an ordinary payment. The
 *     wording is not stable
 * @param debitAccountLabel the debit account's {@link AccountView#label}. It names a bank account
 *     or edge only if the caller may read the account
 * @param creditAccountLabel the same for the credit account
 * @param payoutId the payout whose money it moves
 * @param shareOf for a share: the transfer that collected it
 * @param spenders the labels that it, or its original, was spent under; empty unless the caller may
 *     read the wallet
 * @param quantities those of its transaction, on the first transfer that is not a share, so that
 *     they add up
 * @param usedAt the time of use that its transaction stated
 */
public record TransferView(
    Transfer transfer,
    Leg.Kind kind,
    String debitName,
    String creditName,
    String key,
    String description,
    Map<String, String> metadata,
    @JsonAdapter(value = OptionalAdapters.Fallback.class, nullSafe = false) Optional<Hold> hold,
    @JsonAdapter(value = OptionalAdapters.Fallback.class, nullSafe = false)
        Optional<UUID> originalId,
    BigDecimal refunded,
    String currency,
    int scale,
    @JsonAdapter(value = OptionalAdapters.Fallback.class, nullSafe = false) Optional<Draw> draw,
    String spender,
    boolean payeeControls,
    boolean hasKey,
    @JsonAdapter(value = OptionalAdapters.Fallback.class, nullSafe = false)
        Optional<UUID> transactionId,
    String label,
    String debitAccountLabel,
    String creditAccountLabel,
    @JsonAdapter(value = OptionalAdapters.Fallback.class, nullSafe = false) Optional<UUID> payoutId,
    @JsonAdapter(value = OptionalAdapters.Fallback.class, nullSafe = false) Optional<UUID> shareOf,
    List<String> spenders,
    Map<String, Long> quantities,
    @JsonAdapter(value = OptionalAdapters.Time.class, nullSafe = false) Optional<Instant> usedAt) {
  /**
   * The current state of a hold.
   *
   * @param resolvedBy the transfer that captured, settled or voided it, if known
   * @param expiresAt a timestamp, or 0 for never
   */
  public record Hold(
      State state,
      @JsonAdapter(value = OptionalAdapters.Fallback.class, nullSafe = false)
          Optional<UUID> resolvedBy,
      @JsonAdapter(value = OptionalAdapters.Fallback.class, nullSafe = false)
          Optional<BigDecimal> postedAmount,
      long expiresAt) {
    /** Hold states, in the order of the wire format. */
    public enum State {
      UNKNOWN,
      OPEN,
      /** Captured or settled. */
      POSTED,
      VOIDED,
      EXPIRED
    }

    static Hold from(BillingOuterClass.Hold wire, int scale) {
      return new Hold(
          Decode.constant(wire.getStateValue(), State.UNKNOWN),
          Decode.optionalId(wire.getResolvedBy()),
          Decode.optionalAmount(wire.getPostedAmount(), scale),
          wire.getExpiresAt());
    }
  }

  public UUID id() {
    return transfer.id();
  }

  public BigDecimal amount() {
    return transfer.units().toDecimal(scale);
  }

  /**
   * Returns the grants behind its credit, in spending order. It is empty unless the caller may read
   * the wallet.
   */
  public List<GrantPart> grants() {
    return draw.map(Draw::grants).orElse(List.of());
  }

  static Optional<TransferView> from(BillingOuterClass.TransferView wire) {
    if (!wire.hasTransfer()) {
      return Optional.empty();
    }
    int scale = wire.getScale();
    return Optional.of(
        new TransferView(
            Decode.transfer(wire.getTransfer(), scale),
            Decode.constant(wire.getKindValue(), Leg.Kind.UNKNOWN),
            wire.getDebitAccountName(),
            wire.getCreditAccountName(),
            wire.getKey(),
            wire.getDescription(),
            wire.getMetadataMap(),
            wire.hasHold() ? Optional.of(Hold.from(wire.getHold(), scale)) : Optional.empty(),
            Decode.optionalId(wire.getOriginalId()),
            Decode.amount(wire.getRefunded(), scale),
            wire.getCurrency(),
            scale,
            wire.hasDraw() ? Optional.of(Draw.from(wire.getDraw())) : Optional.empty(),
            wire.getSpender(),
            wire.getHold().getPayeeControls(),
            wire.getHasKey(),
            Decode.optionalId(wire.getTransactionId()),
            wire.getLabel(),
            wire.getDebitAccountLabel(),
            wire.getCreditAccountLabel(),
            Decode.optionalId(wire.getPayoutId()),
            Decode.optionalId(wire.getShareOf()),
            List.copyOf(wire.getSpendersList()),
            wire.getQuantitiesMap(),
            Decode.optionalTime(wire.getUsedAt())));
  }
}
