package farthing.client;

import farthing.v1.WalletsOuterClass;
import farthing.v1.WalletsOuterClass.LowBalanceAlert;
import farthing.v1.WalletsOuterClass.SpendingLimitChange;
import farthing.v1.WalletsOuterClass.Thresholds;
import java.math.BigDecimal;
import java.util.List;
import java.util.Map;
import java.util.UUID;

/**
 * A change of a wallet, with its idempotency key. Only grants and revocations have a description
 * and metadata. Each {@code with} method returns a copy.
 */
public final class WalletChange {
  final WalletsOuterClass.WalletChange wire;

  private WalletChange(WalletsOuterClass.WalletChange.Builder builder) {
    wire = builder.build();
  }

  /** Grants credit. The result's transfer id is the grant's id. */
  public static WalletChange grant(String key, String account, CreditGrant grant) {
    return new WalletChange(of(key, account).setGrant(grant.wire));
  }

  /** Returns what is neither spent nor held of a grant. */
  public static WalletChange revoke(String key, String account, UUID grant) {
    return new WalletChange(of(key, account).setRevoke(grant.toString()));
  }

  public static WalletChange setLimit(
      String key, String account, BigDecimal amount, LimitWindow window) {
    return new WalletChange(
        of(key, account).setLimit(window.toWire().setAmount(Amounts.format(amount))));
  }

  /** Sets only the counter of an existing limit's current window. Zero resets it. */
  public static WalletChange setSpent(
      String key, String account, BigDecimal spent, LimitWindow window) {
    return new WalletChange(
        of(key, account).setLimit(window.toWire().setSpent(Amounts.format(spent))));
  }

  /** Sets only the thresholds of an existing limit, as in {@link #withThresholds}. */
  public static WalletChange setThresholds(
      String key, String account, List<Integer> percents, LimitWindow window) {
    return new WalletChange(
        of(key, account).setLimit(window.toWire().setThresholds(thresholds(percents))));
  }

  public static WalletChange removeLimit(String key, String account, LimitWindow window) {
    return new WalletChange(of(key, account).setLimit(window.toWire()));
  }

  /** Sets the threshold for posted funds plus the overdraft limit. Zero removes the alert. */
  public static WalletChange alert(String key, String account, BigDecimal below) {
    return new WalletChange(
        of(key, account).setAlert(LowBalanceAlert.newBuilder().setBelow(Amounts.format(below))));
  }

  /** Also sets what funds must reach before the next alert. The default is the threshold. */
  public static WalletChange alert(
      String key, String account, BigDecimal below, BigDecimal rearmAt) {
    return new WalletChange(
        of(key, account)
            .setAlert(
                LowBalanceAlert.newBuilder()
                    .setBelow(Amounts.format(below))
                    .setRearmAt(Amounts.format(rearmAt))));
  }

  public String key() {
    return wire.getKey();
  }

  public WalletChange withDescription(String description) {
    return new WalletChange(wire.toBuilder().setDescription(Check.text(description)));
  }

  /** Adds pairs, up to 16 in all. */
  public WalletChange withMetadata(Map<String, String> metadata) {
    return new WalletChange(wire.toBuilder().putAllMetadata(Check.metadata(metadata)));
  }

  /** Also sets the counter of the limit's current window. By default, it is kept. */
  public WalletChange withSpent(BigDecimal spent) {
    return new WalletChange(wire.toBuilder().setLimit(limit().setSpent(Amounts.format(spent))));
  }

  /**
   * Also replaces the limit's thresholds: up to 8 percentages of its amount, from 1 to 100. Posted
   * spending that reaches one emits a {@code limit.threshold_reached} event, once a window. By
   * default, they are kept.
   */
  public WalletChange withThresholds(List<Integer> percents) {
    return new WalletChange(wire.toBuilder().setLimit(limit().setThresholds(thresholds(percents))));
  }

  /** On the wire, a removal with a counter or thresholds would keep the limit. */
  private SpendingLimitChange.Builder limit() {
    SpendingLimitChange limit = wire.getLimit();
    Check.that(
        limit.hasAmount() || limit.hasSpent() || limit.hasThresholds(),
        "only a change that sets a limit has a counter or thresholds");
    return limit.toBuilder();
  }

  private static Thresholds.Builder thresholds(List<Integer> percents) {
    return Thresholds.newBuilder()
        .addAllPercents(Decode.each(percents, percent -> Check.unsigned32("a threshold", percent)));
  }

  private static WalletsOuterClass.WalletChange.Builder of(String key, String account) {
    return WalletsOuterClass.WalletChange.newBuilder()
        .setKey(Check.text(key))
        .setAccount(Check.text(account));
  }
}
