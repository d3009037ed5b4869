package farthing.client;

import com.google.gson.annotations.JsonAdapter;
import farthing.v1.BillingOuterClass;
import farthing.v1.BillingOuterClass.TransactionResults;
import java.util.List;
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
 * @param transferIds with "ok": one for each leg, followed by those of its fallback accounts or
 *     shares. A refund follows the shares that it takes back. A refund of sold credit has two
 * @param balances the balances after the transaction, if a leg has {@link Leg#withBalances}. A
 *     decline has the debit account of its leg
 * @param movements what each transfer moved, if a leg settles, is incurred, or has balances,
 *     fallbacks, shares, a suspense account or a shortfall policy
 * @param exceededLimit the spending limit that caused "exceeds_credits", if one did
 * @param isEdgePayment a lookup found an edge payment with this key, which no transaction has used
 * @param cause with a decline: "funds", "unusable_credit", "limit", "freeze" or "closure"; empty if
 *     the status says it all
 */
public record TransactionResult(
    String status,
    boolean replayed,
    @JsonAdapter(value = OptionalAdapters.Fallback.class, nullSafe = false)
        Optional<FarthingException> refusal,
    @JsonAdapter(value = OptionalAdapters.Fallback.class, nullSafe = false) OptionalInt failedLeg,
    List<UUID> transferIds,
    long timestamp,
    long logIndex,
    List<AccountBalance> balances,
    List<Movement> movements,
    @JsonAdapter(value = OptionalAdapters.Fallback.class, nullSafe = false)
        Optional<SpendingLimit> exceededLimit,
    boolean isEdgePayment,
    String cause) {
  public boolean ok() {
    return status.equals("ok");
  }

  /** Throws a {@link FarthingException} unless the result is ok. */
  public TransactionResult orThrow() {
    if (!ok()) {
      String leg = failedLeg.isPresent() ? " in leg " + failedLeg.getAsInt() : "";
      FarthingException error =
          refusal.orElseGet(() -> FarthingException.declined(status, cause, leg));
      // An archived key was applied, and any other kind would say that no money moved.
      throw error.reason().equals("ARCHIVED")
          ? UnknownOutcomeException.after(error, List.of())
          : error;
    }
    return this;
  }

  /** Returns the {@link Draw#grants} of one of {@link #movements}. */
  public List<GrantPart> grants(Movement movement) {
    return movement.draw().grants();
  }

  /** Returns {@link Movement#spender}. */
  public String spender(Movement movement) {
    return movement.spender();
  }

  /** Returns {@link Movement#suspended}. */
  public boolean suspended(Movement movement) {
    return movement.suspended();
  }

  static List<TransactionResult> from(TransactionResults reply) {
    return from(reply.getResultsList(), reply.getLogIndex());
  }

  static List<TransactionResult> from(
      List<BillingOuterClass.TransactionResult> results, long logIndex) {
    return Decode.each(
        results,
        wire ->
            new TransactionResult(
                Decode.status(wire.getStatus()),
                wire.getReplayed(),
                Decode.refusal(wire.getStatus(), wire.getRefusal()),
                wire.hasFailedLeg() ? OptionalInt.of(wire.getFailedLeg()) : OptionalInt.empty(),
                Decode.each(wire.getTransferIdsList(), UUID::fromString),
                wire.getTimestamp(),
                logIndex,
                Decode.each(wire.getBalancesList(), AccountBalance::from),
                Decode.each(wire.getMovementsList(), Movement::from),
                wire.hasExceededLimit()
                    ? Optional.of(SpendingLimit.from(wire.getExceededLimit()))
                    : Optional.empty(),
                wire.getIsEdgePayment(),
                wire.getCause()));
  }
}
