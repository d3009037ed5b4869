package farthing.client;

import farthing.v1.LifecycleOuterClass.ListPayoutsRequest;

/** Selects payouts. Each {@code with} method returns a copy. */
public final class PayoutQuery {
  final ListPayoutsRequest wire;

  private PayoutQuery(ListPayoutsRequest.Builder builder) {
    wire = builder.build();
  }

  public static PayoutQuery all() {
    return new PayoutQuery(ListPayoutsRequest.newBuilder());
  }

  /** Selects the debit account by name or id. */
  public PayoutQuery withAccount(String account) {
    return new PayoutQuery(wire.toBuilder().setAccount(Check.account(account)));
  }

  /** Selects a status, such as "paid". */
  public PayoutQuery withStatus(String status) {
    return new PayoutQuery(wire.toBuilder().setStatus(Check.text(status)));
  }

  public PayoutQuery withLedger(long ledger) {
    return new PayoutQuery(wire.toBuilder().setLedger(Check.unsigned32("ledger", ledger)));
  }
}
