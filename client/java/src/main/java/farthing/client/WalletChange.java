package farthing.client;

import farthing.v1.WalletsOuterClass;
import farthing.v1.WalletsOuterClass.LowBalanceAlert;
import java.math.BigDecimal;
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

  private static WalletsOuterClass.WalletChange.Builder of(String key, String account) {
    return WalletsOuterClass.WalletChange.newBuilder()
        .setKey(Check.text(key))
        .setAccount(Check.text(account));
  }
}
