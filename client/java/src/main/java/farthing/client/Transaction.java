package farthing.client;

import farthing.v1.BillingOuterClass;
import java.time.Instant;
import java.util.List;
import java.util.Map;

/** Applies 1 to 64 legs atomically. Each {@code with} method returns a copy. */
public final class Transaction {
  final BillingOuterClass.Transaction wire;

  Transaction(BillingOuterClass.Transaction.Builder builder) {
    wire = builder.build();
  }

  /**
   * Takes an idempotency key of 1 to 255 bytes. A repeat returns the first result, also a decline.
   */
  public static Transaction of(String key, List<Leg> legs) {
    var builder = BillingOuterClass.Transaction.newBuilder().setKey(Check.text(key));
    legs.forEach(leg -> builder.addLegs(leg.wire));
    return new Transaction(builder);
  }

  public static Transaction of(String key, Leg... legs) {
    return of(key, List.of(legs));
  }

  public String key() {
    return wire.getKey();
  }

  /** Sets a description of up to 256 bytes. */
  public Transaction withDescription(String description) {
    return new Transaction(wire.toBuilder().setDescription(Check.text(description)));
  }

  /** Adds pairs, up to 16 in all. */
  public Transaction withMetadata(Map<String, String> metadata) {
    return new Transaction(wire.toBuilder().putAllMetadata(Check.metadata(metadata)));
  }

  /**
   * Adds what was used, such as "input_tokens": up to 8 integers from 0 to 2^53 - 1. A name has 1
   * to 32 ASCII letters, digits and underscores. Those of a refund are subtracted.
   */
  public Transaction withQuantities(Map<String, Long> quantities) {
    return new Transaction(wire.toBuilder().putAllQuantities(Check.quantities(quantities)));
  }

  /**
   * Sets when the usage happened, up to 90 days ago. Usage reports and spending limits follow it.
   * It is for transfers, captures and settlements, and needs the {@code backdate_usage} permission.
   */
  public Transaction withUsedAt(Instant time) {
    return new Transaction(wire.toBuilder().setUsedAt(Check.timestamp(time)));
  }

  /**
   * Adds labels whose spending limits apply: up to 6, of up to 100 characters each. A capture or
   * settlement takes none, and counts under those of its hold.
   */
  public Transaction withSpenders(List<String> spenders) {
    return new Transaction(wire.toBuilder().addAllSpenders(Decode.each(spenders, Check::text)));
  }

  Transaction withNonce(long nonce) {
    return new Transaction(wire.toBuilder().setNonce(nonce));
  }
}
