package farthing.client;

import com.google.gson.annotations.JsonAdapter;
import farthing.v1.WalletsOuterClass;
import java.math.BigDecimal;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/**
 * An account's cash, credit, limits and alert.
 *
 * @param cash the balance without credit and holds; negative in debt
 * @param credit started, and neither held nor expired
 * @param grants in spending order
 */
public record WalletView(
    UUID accountId,
    String name,
    String currency,
    BigDecimal cash,
    BigDecimal credit,
    List<Grant> grants,
    List<SpendingLimit> limits,
    @JsonAdapter(value = OptionalAdapters.Fallback.class, nullSafe = false) Optional<Alert> alert) {

  /**
   * An unexpired credit grant.
   *
   * @param expiresAt a timestamp, or 0 for never
   * @param payeeId the account, if it may pay exactly one
   * @param remainderToId the account that receives its remainder; empty for the funding account
   * @param payees all that it may pay: account ids and name prefixes; empty for any account
   * @param startsAt a timestamp, or 0 if it started when it was granted
   */
  public record Grant(
      UUID id,
      BigDecimal amount,
      BigDecimal remaining,
      BigDecimal held,
      long expiresAt,
      int priority,
      @JsonAdapter(value = OptionalAdapters.Fallback.class, nullSafe = false)
          Optional<UUID> payeeId,
      @JsonAdapter(value = OptionalAdapters.Fallback.class, nullSafe = false)
          Optional<UUID> remainderToId,
      List<String> payees,
      long startsAt) {

    static Grant from(WalletsOuterClass.CreditGrant wire) {
      return new Grant(
          UUID.fromString(wire.getId()),
          Decode.decimal(wire.getAmount()),
          Decode.decimal(wire.getRemaining()),
          Decode.decimal(wire.getHeld()),
          wire.getExpiresAt(),
          wire.getPriority(),
          Decode.optionalId(wire.getPayeeId()),
          Decode.optionalId(wire.getRemainderToId()),
          List.copyOf(wire.getPayeesList()),
          wire.getStartsAt());
    }
  }

  /** A low-balance alert. While {@code isLow}, it waits for funds to reach {@code rearmAt}. */
  public record Alert(BigDecimal below, BigDecimal rearmAt, boolean isLow) {

    static Alert from(WalletsOuterClass.LowBalanceAlert wire) {
      return new Alert(
          Decode.decimal(wire.getBelow()), Decode.decimal(wire.getRearmAt()), wire.getIsLow());
    }
  }

  /** Returns {@link Grant#remainderToId}. */
  public Optional<UUID> remainderToId(Grant grant) {
    return grant.remainderToId();
  }

  static WalletView from(WalletsOuterClass.WalletView wire) {
    return new WalletView(
        UUID.fromString(wire.getAccountId()),
        wire.getName(),
        wire.getCurrency(),
        Decode.decimal(wire.getCash()),
        Decode.decimal(wire.getCredit()),
        Decode.each(wire.getGrantsList(), Grant::from),
        Decode.each(wire.getLimitsList(), SpendingLimit::from),
        wire.hasAlert() ? Optional.of(Alert.from(wire.getAlert())) : Optional.empty());
  }
}
