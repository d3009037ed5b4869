package farthing.client;

import farthing.v1.Decoded.PollDecodedEventsRequest;
import java.util.List;

/** Selects decoded events. Each {@code with} method returns a copy. */
public final class DecodedEventQuery {
  final PollDecodedEventsRequest wire;

  private DecodedEventQuery(PollDecodedEventsRequest.Builder builder) {
    wire = builder.build();
  }

  public static DecodedEventQuery all() {
    return new DecodedEventQuery(
        PollDecodedEventsRequest.newBuilder().setSize(1000).setWaitMs(2000));
  }

  /** Selects one account by name or id. */
  public DecodedEventQuery withAccount(String account) {
    return new DecodedEventQuery(wire.toBuilder().setAccount(Check.account(account)));
  }

  public DecodedEventQuery withLedger(long ledger) {
    return new DecodedEventQuery(wire.toBuilder().setLedger(Check.unsigned32("ledger", ledger)));
  }

  /** Selects kinds, such as {@code hold.expired}, or families, such as {@code hold}. */
  public DecodedEventQuery withKinds(List<String> kinds) {
    return new DecodedEventQuery(wire.toBuilder().clearKinds().addAllKinds(kinds));
  }

  /** Selects events with an account whose name has one of these prefixes. */
  public DecodedEventQuery withNamePrefixes(List<String> prefixes) {
    return new DecodedEventQuery(wire.toBuilder().clearNamePrefixes().addAllNamePrefixes(prefixes));
  }
}
