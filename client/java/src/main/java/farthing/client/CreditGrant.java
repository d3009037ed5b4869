package farthing.client;

import farthing.v1.WalletsOuterClass;
import java.math.BigDecimal;
import java.time.Duration;
import java.time.Instant;
import java.util.List;

/**
 * The terms of a credit grant, which by default never expires. It needs {@link #withPayee} or
 * {@link #withPayees}. Each {@code with} method returns a copy.
 */
public final class CreditGrant {
  final WalletsOuterClass.NewCreditGrant wire;

  private CreditGrant(WalletsOuterClass.NewCreditGrant.Builder builder) {
    wire = builder.build();
  }

  /** Takes the account that pays for the credit and gets back what is not used. */
  public static CreditGrant of(String fromAccount, BigDecimal amount) {
    return new CreditGrant(
        WalletsOuterClass.NewCreditGrant.newBuilder()
            .setFromAccount(Check.account(fromAccount))
            .setAmount(Amounts.format(amount)));
  }

  public CreditGrant withExpiresAt(Instant time) {
    return new CreditGrant(wire.toBuilder().setExpiresAt(Check.timestamp(time)));
  }

  /** Sets when the credit can first be spent. It is booked at once. */
  public CreditGrant withStartsAt(Instant time) {
    return new CreditGrant(wire.toBuilder().setStartsAt(Check.timestamp(time)));
  }

  /** Sets the lifetime from its start, in whole seconds. */
  public CreditGrant withExpiresIn(Duration lifetime) {
    return new CreditGrant(wire.toBuilder().setExpiresInS(Check.seconds(lifetime)));
  }

  /** Sets the spending order: 0 to 100, lowest first, and 50 by default. */
  public CreditGrant withPriority(int priority) {
    return new CreditGrant(wire.toBuilder().setPriority(Check.unsigned32("priority", priority)));
  }

  /**
   * Sets what the credit may pay: an account, or a name prefix that ends with punctuation, such as
   * "revenue:".
   */
  public CreditGrant withPayee(String account) {
    return new CreditGrant(wire.toBuilder().setPayee(Check.account(account)));
  }

  /** Adds accounts and prefixes that the credit may pay, up to 8 in all. */
  public CreditGrant withPayees(List<String> payees) {
    return new CreditGrant(wire.toBuilder().addAllPayees(Decode.each(payees, Check::account)));
  }

  /**
   * Marks the credit as sold, so that it can be refunded. This account, instead of the funding
   * account, receives what expires or is revoked.
   */
  public CreditGrant withRemainderTo(String account) {
    return new CreditGrant(wire.toBuilder().setRemainderTo(Check.account(account)));
  }

  /** Sets the account that receives the amount, as cash, if the wallet cannot take the grant. */
  public CreditGrant withSuspenseAccount(String account) {
    return new CreditGrant(wire.toBuilder().setSuspenseAccount(Check.account(account)));
  }
}
