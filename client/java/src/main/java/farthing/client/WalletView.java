package farthing.client;

import com.google.gson.annotations.JsonAdapter;
import farthing.v1.WalletsOuterClass;
import java.math.BigDecimal;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;

/**
 * An account's cash, credit, limits and alert.
 *
 * @param cash the balance without credit and holds; negative in debt
 * @param credit neither held nor expired
 * @param grants in spending order
 */
@JsonAdapter(ResultAdapters.class)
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
   * @param payeeId the only account that it may pay
   */
  public record Grant(
      UUID id,
      BigDecimal amount,
      BigDecimal remaining,
      BigDecimal held,
      long expiresAt,
      int priority,
      @JsonAdapter(value = OptionalAdapters.Fallback.class, nullSafe = false)
          Optional<UUID> payeeId) {

    static Grant from(WalletsOuterClass.CreditGrant wire) {
      return new Grant(
          UUID.fromString(wire.getId()),
          Decode.decimal(wire.getAmount()),
          Decode.decimal(wire.getRemaining()),
          Decode.decimal(wire.getHeld()),
          wire.getExpiresAt(),
          wire.getPriority(),
          Decode.optionalId(wire.getPayeeId()));
    }
  }

  /** A low-balance alert. While {@code isLow}, it waits for funds to reach {@code rearmAt}. */
  public record Alert(BigDecimal below, BigDecimal rearmAt, boolean isLow) {

    static Alert from(WalletsOuterClass.LowBalanceAlert wire) {
      return new Alert(
          Decode.decimal(wire.getBelow()), Decode.decimal(wire.getRearmAt()), wire.getIsLow());
    }
  }

  /**
   * Returns the account that receives the remainder of one of {@link #grants}. It is empty if the
   * remainder returns to the funding account.
   */
  public Optional<UUID> remainderToId(Grant grant) {
    Check.that(
        grants.stream().map(Grant::id).anyMatch(grant.id()::equals),
        "the grant is not in this view");
    return Optional.ofNullable(Extras.of(this).remainderToIds().get(grant.id()));
  }

  /** Whether it has an alert that counts held funds. */
  public boolean ignoreHolds() {
    return Extras.of(this).ignoreHolds();
  }

  WalletView with(Extras.OfWallet extras) {
    return new WalletView(
        accountId, name, currency, cash, credit, new Extras.Items<>(grants, extras), limits, alert);
  }

  static WalletView from(WalletsOuterClass.WalletView wire) {
    Map<UUID, UUID> remainderToIds = new LinkedHashMap<>();
    for (var grant : wire.getGrantsList()) {
      Decode.optionalId(grant.getRemainderToId())
          .ifPresent(account -> remainderToIds.put(UUID.fromString(grant.getId()), account));
    }
    var extras = new Extras.OfWallet(remainderToIds, wire.getAlert().getIgnoreHolds());
    return new WalletView(
        UUID.fromString(wire.getAccountId()),
        wire.getName(),
        wire.getCurrency(),
        Decode.decimal(wire.getCash()),
        Decode.decimal(wire.getCredit()),
        new Extras.Items<>(Decode.each(wire.getGrantsList(), Grant::from), extras),
        Decode.each(wire.getLimitsList(), SpendingLimit::from),
        wire.hasAlert() ? Optional.of(Alert.from(wire.getAlert())) : Optional.empty());
  }
}
