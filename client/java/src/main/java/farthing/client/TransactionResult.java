package farthing.client;

import com.google.gson.annotations.JsonAdapter;
import farthing.v1.BillingOuterClass;
import farthing.v1.BillingOuterClass.TransactionResults;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.UUID;

/**
 * The result of one transaction.
 *
 * @param status "ok", "refused" or why it was declined, such as "exceeds_credits" or "key_conflict"
 * @param replayed the result is that of an earlier request, which may be a lost attempt of this
 *     call
 * @param refusal with "refused": what is invalid, not permitted or archived
 * @param failedLeg the index of the declined leg
 * @param transferIds with "ok": one for each leg, followed by those of its fallback accounts or its
 *     overrun. A refund of sold credit has two
 */
@JsonAdapter(ResultAdapters.class)
public record TransactionResult(
    String status,
    boolean replayed,
    @JsonAdapter(value = OptionalAdapters.Fallback.class, nullSafe = false)
        Optional<FarthingException> refusal,
    @JsonAdapter(value = OptionalAdapters.Fallback.class, nullSafe = false) OptionalInt failedLeg,
    List<UUID> transferIds,
    long timestamp,
    long logIndex) {
  public boolean ok() {
    return status.equals("ok");
  }

  /** Throws a {@link FarthingException} unless the result is ok. */
  public TransactionResult orThrow() {
    if (!ok()) {
      String leg = failedLeg.isPresent() ? " in leg " + failedLeg.getAsInt() : "";
      FarthingException error = refusal.orElseGet(() -> FarthingException.declined(status, leg));
      // An archived key was applied, and any other kind would say that no money moved.
      throw error.reason().equals("ARCHIVED")
          ? UnknownOutcomeException.after(error, List.of())
          : error;
    }
    return this;
  }

  /**
   * Returns the balances after the transaction, if a leg has {@link Leg#withBalances}. A decline
   * has the debit account of its leg.
   */
  public List<AccountBalance> balances() {
    return Extras.of(this).balances();
  }

  /**
   * Returns what each transfer moved, if a leg settles, is incurred, or has balances, fallbacks, a
   * suspense account or a shortfall policy.
   */
  public List<Movement> movements() {
    return Extras.of(this).movements();
  }

  /**
   * Returns the grants behind the credit of one of {@link #movements}, in spending order. It is
   * empty unless the caller may read the wallet.
   */
  public List<GrantPart> grants(Movement movement) {
    return details(movement).grants();
  }

  /**
   * Returns the label that one of {@link #movements} was spent under. It is empty unless the caller
   * may read the wallet.
   */
  public String spender(Movement movement) {
    return details(movement).spender();
  }

  /** Whether one of {@link #movements} went to its suspense account. */
  public boolean suspended(Movement movement) {
    return details(movement).suspended();
  }

  /** Returns the spending limit that caused "exceeds_credits", if one did. */
  public Optional<SpendingLimit> exceededLimit() {
    return Optional.ofNullable(Extras.of(this).exceededLimit());
  }

  /** Whether a lookup found an edge payment with this key, which no transaction has used. */
  public boolean isEdgePayment() {
    return Extras.of(this).isEdgePayment();
  }

  private Extras.OfMovement details(Movement movement) {
    Check.that(movements().contains(movement), "the movement belongs to another result");
    return Extras.of(this)
        .movementDetails()
        .getOrDefault(movement.transferId(), Extras.OfMovement.NONE);
  }

  TransactionResult with(Extras.OfResult extras) {
    return new TransactionResult(
        status,
        replayed,
        refusal,
        failedLeg,
        new Extras.Items<>(transferIds, extras),
        timestamp,
        logIndex);
  }

  private static List<UUID> transferIds(BillingOuterClass.TransactionResult wire) {
    List<UUID> ids = Decode.each(wire.getTransferIdsList(), UUID::fromString);
    if (wire.getBalancesCount() == 0
        && wire.getMovementsCount() == 0
        && !wire.hasExceededLimit()
        && !wire.getIsEdgePayment()) {
      return ids;
    }
    Map<UUID, Extras.OfMovement> details = new LinkedHashMap<>();
    for (var movement : wire.getMovementsList()) {
      details.put(
          UUID.fromString(movement.getTransferId()),
          new Extras.OfMovement(
              GrantPart.from(movement.getDraw()), movement.getSpender(), movement.getSuspended()));
    }
    return new Extras.Items<>(
        ids,
        new Extras.OfResult(
            Decode.each(wire.getBalancesList(), AccountBalance::from),
            Decode.each(wire.getMovementsList(), Movement::from),
            wire.hasExceededLimit() ? SpendingLimit.from(wire.getExceededLimit()) : null,
            details,
            wire.getIsEdgePayment()));
  }

  static List<TransactionResult> from(TransactionResults reply) {
    return Decode.each(
        reply.getResultsList(),
        wire ->
            new TransactionResult(
                Decode.status(wire.getStatus()),
                wire.getReplayed(),
                Decode.refusal(wire.getStatus(), wire.getRefusal()),
                wire.hasFailedLeg() ? OptionalInt.of(wire.getFailedLeg()) : OptionalInt.empty(),
                transferIds(wire),
                wire.getTimestamp(),
                reply.getLogIndex()));
  }
}
