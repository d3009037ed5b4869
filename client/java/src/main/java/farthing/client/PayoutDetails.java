package farthing.client;

import farthing.v1.LifecycleOuterClass;
import java.util.Arrays;
import java.util.List;
import java.util.UUID;

/** A payout with its account name, delivery attempts and parts. */
public final class PayoutDetails extends Value {
  private final PayoutView payout;
  private final String debitAccountName;
  private final String rail;
  private final long attempts;
  private final String lastFailure;
  private final List<UUID> partIds;

  PayoutDetails(LifecycleOuterClass.PayoutView wire) {
    payout = PayoutView.from(wire);
    debitAccountName = wire.getDebitAccountName();
    rail = wire.getRail();
    attempts = Integer.toUnsignedLong(wire.getAttempts());
    lastFailure = wire.getLastFailure();
    partIds = Decode.each(wire.getPartIdsList(), UUID::fromString);
  }

  public PayoutView payout() {
    return payout;
  }

  /** Returns the debit account's name. It is empty unless the caller may read the account. */
  public String debitAccountName() {
    return debitAccountName;
  }

  /** Returns the rail of its current or successful order, or "". */
  public String rail() {
    return rail;
  }

  /** Returns the number of orders sent so far. */
  public long attempts() {
    return attempts;
  }

  /** Returns the kind of its last failure, or "". */
  public String lastFailure() {
    return lastFailure;
  }

  /** Returns the payouts that a divided one became. */
  public List<UUID> partIds() {
    return partIds;
  }

  @Override
  List<Object> fields() {
    return Arrays.asList(payout, debitAccountName, rail, attempts, lastFailure, partIds);
  }
}
