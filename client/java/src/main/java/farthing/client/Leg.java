package farthing.client;

import farthing.v1.BillingOuterClass;
import java.math.BigDecimal;
import java.time.Duration;
import java.util.List;
import java.util.UUID;

/**
 * One transfer of a transaction. Accounts are names or ids, and amounts are in the ledger's unit.
 * Each {@code with} method returns a copy.
 *
 * <p>The {@code ByKey} methods name the original by the key of an earlier transaction in the same
 * key space. An unknown key is refused, and leaves the key of the new transaction unused.
 */
public final class Leg {
  /** What a leg does, in the order of the wire format. */
  public enum Kind {
    TRANSFER,
    HOLD,
    CAPTURE,
    VOID,
    REFUND,
    /** A kind from a newer server. */
    UNKNOWN
  }

  /** What a leg does if funds or limits do not cover it, in the order of the wire format. */
  public enum OnShortfall {
    /** The default. A settlement collects instead. */
    DECLINE,
    /** Moves as much as it can, possibly zero. */
    COLLECT,
    /** Takes the account below zero. Only for a settlement or refund. */
    DEBT
  }

  final BillingOuterClass.Leg wire;

  private Leg(BillingOuterClass.Leg.Builder builder) {
    wire = builder.build();
  }

  public static Leg transfer(String debit, String credit, BigDecimal amount) {
    return between(Kind.TRANSFER, debit, credit, amount);
  }

  /** Reserves the amount until the hold is captured, is voided or expires. */
  public static Leg hold(String debit, String credit, BigDecimal amount) {
    return between(Kind.HOLD, debit, credit, amount);
  }

  /** Makes a hold that only the payee can capture or void. Give it a timeout. */
  public static Leg payeeHold(String debit, String payee, BigDecimal amount) {
    return new Leg(
        hold(debit, "", amount).wire.toBuilder().setControllingPayee(Check.account(payee)));
  }

  /**
   * Settles a hold at the actual cost, which may exceed it. The hold may have expired. It takes the
   * hold, then free funds, and reports the rest as a shortfall.
   */
  public static Leg settle(UUID hold, BigDecimal cost) {
    return new Leg(capture(hold, cost).wire.toBuilder().setSettle(true));
  }

  /** Captures at most the held amount, and releases the rest. */
  public static Leg capture(UUID hold, BigDecimal amount) {
    return new Leg(referring(Kind.CAPTURE, hold).setAmount(Amounts.format(amount)));
  }

  public static Leg captureAll(UUID hold) {
    return new Leg(referring(Kind.CAPTURE, hold));
  }

  public static Leg voidHold(UUID hold) {
    return new Leg(referring(Kind.VOID, hold));
  }

  /** Refunds part of a payment, by the id of its charge, hold or settlement. */
  public static Leg refund(UUID original, BigDecimal amount) {
    return new Leg(referring(Kind.REFUND, original).setAmount(Amounts.format(amount)));
  }

  /** Refunds all of a payment that has not been refunded yet. */
  public static Leg refundRest(UUID original) {
    return new Leg(referring(Kind.REFUND, original));
  }

  /** Like {@link #settle}, with the key of the hold's transaction. */
  public static Leg settleByKey(String holdKey, BigDecimal cost) {
    return new Leg(captureByKey(holdKey, cost).wire.toBuilder().setSettle(true));
  }

  /** Like {@link #capture}, with the key of the hold's transaction. */
  public static Leg captureByKey(String holdKey, BigDecimal amount) {
    return new Leg(referring(Kind.CAPTURE, holdKey).setAmount(Amounts.format(amount)));
  }

  /** Like {@link #captureAll}, with the key of the hold's transaction. */
  public static Leg captureAllByKey(String holdKey) {
    return new Leg(referring(Kind.CAPTURE, holdKey));
  }

  /** Like {@link #voidHold}, with the key of the hold's transaction. */
  public static Leg voidByKey(String holdKey) {
    return new Leg(referring(Kind.VOID, holdKey));
  }

  /** Like {@link #refund}, with the key of the charge, hold or settlement. */
  public static Leg refundByKey(String originalKey, BigDecimal amount) {
    return new Leg(referring(Kind.REFUND, originalKey).setAmount(Amounts.format(amount)));
  }

  /** Like {@link #refundRest}, with the key of the charge, hold or settlement. */
  public static Leg refundRestByKey(String originalKey) {
    return new Leg(referring(Kind.REFUND, originalKey));
  }

  /**
   * Selects a position, from 0, in the transfer ids of the transaction that a {@code ByKey} leg
   * names. It is required if that has several holds or, for a refund, several payments.
   */
  public Leg withOriginalIndex(int index) {
    return new Leg(
        wire.toBuilder().setOriginalIndex(Check.unsigned32("the original's index", index)));
  }

  /**
   * Marks a transfer, settlement or refund that records what has already happened. It is booked in
   * full despite spending limits, freezes and closures, as debt if necessary. It needs the {@code
   * record_debt} permission.
   */
  public Leg withIncurred() {
    return new Leg(wire.toBuilder().setIncurred(true));
  }

  /**
   * Sets the account that receives a transfer if its credit account cannot. See {@link
   * TransactionResult#suspended}.
   */
  public Leg withSuspenseAccount(String account) {
    return new Leg(wire.toBuilder().setSuspenseAccount(Check.account(account)));
  }

  /**
   * Adds up to 16 shares to a transfer, capture or settlement without fallback or suspense
   * accounts. Each adds a transfer and counts as a leg.
   */
  public Leg withShares(List<Share> shares) {
    return new Leg(wire.toBuilder().addAllShares(Decode.each(shares, share -> share.wire)));
  }

  /** Makes the payee pay all of a refund. By default, the shares come back in proportion. */
  public Leg withPayeeBears() {
    return new Leg(wire.toBuilder().setPayeeBears(true));
  }

  /** Sets when a hold expires, in whole seconds. The default, zero, means never. */
  public Leg withTimeout(Duration timeout) {
    return new Leg(wire.toBuilder().setTimeoutS(Check.seconds(timeout)));
  }

  /** Sets the first label of {@link Transaction#withSpenders}. */
  public Leg withSpender(String spender) {
    return new Leg(wire.toBuilder().setSpender(Check.text(spender)));
  }

  /** Adds accounts that pay, in order, what the debit account of a transfer cannot. */
  public Leg withFallbackAccounts(List<String> accounts) {
    return new Leg(wire.toBuilder().addAllFallbackAccounts(Decode.each(accounts, Check::account)));
  }

  public Leg withOnShortfall(OnShortfall policy) {
    return new Leg(wire.toBuilder().setOnShortfallValue(policy.ordinal()));
  }

  /** Makes a transfer or hold spend no granted credit. */
  public Leg withCashOnly() {
    return new Leg(wire.toBuilder().setCashOnly(true));
  }

  /**
   * Makes a transfer or hold book nothing, and store "risk_denied", "risk_review" or
   * "risk_not_scored" as the result of its key. A used key keeps its first result.
   */
  public Leg withRiskDecline(String status) {
    var leg = wire.toBuilder().clearAmount();
    leg.getRiskDeclineBuilder()
        .setStatus(Check.text(status))
        .setAmount(wire.hasAmount() ? wire.getAmount() : wire.getRiskDecline().getAmount());
    return new Leg(leg);
  }

  /** Asks for the balances and movements in the result. */
  public Leg withBalances() {
    return new Leg(wire.toBuilder().setIncludeBalances(true));
  }

  /** Sets the code. The default is that of the original, or 1. */
  public Leg withCode(int code) {
    return new Leg(wire.toBuilder().setCode(Check.code(code)));
  }

  /** Makes the leg fail on any other ledger. */
  public Leg withLedger(long ledger) {
    return new Leg(wire.toBuilder().setLedger(Check.unsigned32("ledger", ledger)));
  }

  public Leg withUserData128(UUID value) {
    return new Leg(wire.toBuilder().setUserData128(value.toString()));
  }

  public Leg withUserData64(long value) {
    return new Leg(wire.toBuilder().setUserData64(value));
  }

  public Leg withUserData32(int value) {
    return new Leg(wire.toBuilder().setUserData32(value));
  }

  private static Leg between(Kind kind, String debit, String credit, BigDecimal amount) {
    return new Leg(
        BillingOuterClass.Leg.newBuilder()
            .setKindValue(kind.ordinal())
            .setDebitAccount(Check.text(debit))
            .setCreditAccount(Check.text(credit))
            .setAmount(Amounts.format(amount)));
  }

  private static BillingOuterClass.Leg.Builder referring(Kind kind, UUID original) {
    return BillingOuterClass.Leg.newBuilder()
        .setKindValue(kind.ordinal())
        .setOriginalId(original.toString());
  }

  private static BillingOuterClass.Leg.Builder referring(Kind kind, String originalKey) {
    return BillingOuterClass.Leg.newBuilder()
        .setKindValue(kind.ordinal())
        .setOriginalKey(Check.originalKey(originalKey));
  }
}
