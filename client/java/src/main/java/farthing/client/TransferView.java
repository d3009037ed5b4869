package farthing.client;

import com.google.gson.annotations.JsonAdapter;
import farthing.v1.BillingOuterClass;
import java.math.BigDecimal;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;

/**
 * A transfer with its billing details. Amounts have the ledger's scale.
 *
 * @param key the transaction's key; empty unless the caller's principal sent it
 * @param originalId what a capture, void or refund refers to
 * @param refunded the total of its refunds so far
 */
@JsonAdapter(ResultAdapters.class)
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
    int scale) {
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

  /** Returns its credit, shortfall and debt. It is empty if only cash moved, and in full. */
  public Optional<Draw> draw() {
    return Optional.ofNullable(Extras.of(this).draw());
  }

  /**
   * Returns the grants behind its credit, in spending order. It is empty unless the caller may read
   * the wallet.
   */
  public List<GrantPart> grants() {
    return Extras.of(this).grants();
  }

  /**
   * Returns the label that it, or its original, was spent under. It is empty unless the caller may
   * read the wallet.
   */
  public String spender() {
    return Extras.of(this).spender();
  }

  /** Whether it is a hold that only its payee can capture or void. */
  public boolean payeeControls() {
    return Extras.of(this).payeeControls();
  }

  /** Whether it has a key, shown or not. It is empty if the node is too old to say. */
  public Optional<Boolean> hasKey() {
    return Optional.ofNullable(Extras.of(this).hasKey());
  }

  /**
   * Returns its transaction, for {@link Lookups#findTransaction}. A plain transfer has its own id.
   * It is empty if the node is too old to say.
   */
  public Optional<UUID> transactionId() {
    return Optional.ofNullable(Extras.of(this).transactionId());
  }

  /**
   * Returns what Farthing booked it for, such as "Payout", or "" for an ordinary payment. The
   * wording is not stable.
   */
  public String label() {
    return Extras.of(this).label();
  }

  /**
   * Returns the debit account's {@link AccountView#label}. It names a bank account or edge only if
   * the caller may read the account.
   */
  public String debitAccountLabel() {
    return Extras.of(this).debitAccountLabel();
  }

  /** Like {@link #debitAccountLabel}, for the credit account. */
  public String creditAccountLabel() {
    return Extras.of(this).creditAccountLabel();
  }

  /** Returns the payout whose money it moves. */
  public Optional<UUID> payoutId() {
    return Optional.ofNullable(Extras.of(this).payoutId());
  }

  TransferView with(Extras.OfTransfer extras) {
    return new TransferView(
        transfer,
        kind,
        debitName,
        creditName,
        key,
        description,
        new Extras.Pairs(metadata, extras),
        hold,
        originalId,
        refunded,
        currency,
        scale);
  }

  static Optional<TransferView> from(BillingOuterClass.TransferView wire) {
    if (!wire.hasTransfer()) {
      return Optional.empty();
    }
    int scale = wire.getScale();
    var extras =
        new Extras.OfTransfer(
            wire.hasDraw() ? Draw.from(wire.getDraw()) : null,
            wire.getHold().getPayeeControls(),
            wire.hasHasKey() ? wire.getHasKey() : null,
            GrantPart.from(wire.getDraw()),
            wire.getSpender(),
            Decode.optionalId(wire.getTransactionId()).orElse(null),
            wire.getLabel(),
            wire.getDebitAccountLabel(),
            wire.getCreditAccountLabel(),
            Decode.optionalId(wire.getPayoutId()).orElse(null));
    return Optional.of(
        new TransferView(
            Decode.transfer(wire.getTransfer(), scale),
            Decode.constant(wire.getKindValue(), Leg.Kind.UNKNOWN),
            wire.getDebitAccountName(),
            wire.getCreditAccountName(),
            wire.getKey(),
            wire.getDescription(),
            new Extras.Pairs(wire.getMetadataMap(), extras),
            wire.hasHold() ? Optional.of(Hold.from(wire.getHold(), scale)) : Optional.empty(),
            Decode.optionalId(wire.getOriginalId()),
            Decode.amount(wire.getRefunded(), scale),
            wire.getCurrency(),
            scale));
  }
}
