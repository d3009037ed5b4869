package farthing.client;

import farthing.v1.BillingOuterClass;
import java.math.BigDecimal;
import java.util.Optional;

/**
 * A part of what a leg collects, which its payee passes on to an account. Shares are paid in order,
 * each from what the earlier ones have left. See {@link Leg#withShares}.
 */
public final class Share {
  final BillingOuterClass.Share wire;

  private Share(BillingOuterClass.Share.Builder builder) {
    wire = builder.build();
  }

  /** Takes 0 to 100, with up to six decimals. The share is rounded down. */
  public static Share percent(String account, BigDecimal percent) {
    return new Share(to(account).setPercent(Amounts.format(percent)));
  }

  /** The share is at most this amount. */
  public static Share amount(String account, BigDecimal amount) {
    return new Share(to(account).setAmount(Amounts.format(amount)));
  }

  public String account() {
    return wire.getAccount();
  }

  public Optional<BigDecimal> percent() {
    return Decode.optionalDecimal(wire.getPercent());
  }

  public Optional<BigDecimal> amount() {
    return Decode.optionalDecimal(wire.getAmount());
  }

  @Override
  public String toString() {
    return account() + "=" + (wire.hasPercent() ? wire.getPercent() + "%" : wire.getAmount());
  }

  private static BillingOuterClass.Share.Builder to(String account) {
    return BillingOuterClass.Share.newBuilder().setAccount(Check.account(account));
  }
}
