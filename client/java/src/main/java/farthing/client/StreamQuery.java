package farthing.client;

import farthing.v1.LifecycleOuterClass.ListStreamsRequest;

/** Selects payment streams. Each {@code with} method returns a copy. */
public final class StreamQuery {
  final ListStreamsRequest wire;

  private StreamQuery(ListStreamsRequest.Builder builder) {
    wire = builder.build();
  }

  public static StreamQuery all() {
    return new StreamQuery(ListStreamsRequest.newBuilder());
  }

  /** Selects the payer or payee by name or id. */
  public StreamQuery withAccount(String account) {
    return new StreamQuery(wire.toBuilder().setAccount(Check.account(account)));
  }

  /** Selects a state, such as "running". */
  public StreamQuery withState(String state) {
    return new StreamQuery(wire.toBuilder().setState(Check.text(state)));
  }

  public StreamQuery withLedger(long ledger) {
    return new StreamQuery(wire.toBuilder().setLedger(Check.unsigned32("ledger", ledger)));
  }
}
