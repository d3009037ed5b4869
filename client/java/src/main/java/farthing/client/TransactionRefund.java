package farthing.client;

import farthing.v1.LifecycleOuterClass;
import java.util.Map;
import java.util.UUID;

/** A refund of a whole transaction. Each {@code with} method returns a copy. */
public final class TransactionRefund {
  final LifecycleOuterClass.TransactionRefund wire;

  private TransactionRefund(LifecycleOuterClass.TransactionRefund.Builder builder) {
    wire = builder.build();
  }

  /** Takes an idempotency key and the id of any transfer of the transaction. */
  public static TransactionRefund of(String key, UUID original) {
    return new TransactionRefund(
        LifecycleOuterClass.TransactionRefund.newBuilder()
            .setKey(Check.text(key))
            .setOriginalId(original.toString()));
  }

  /** Takes an idempotency key and the key of the transaction, in the same key space. */
  public static TransactionRefund byKey(String key, String originalKey) {
    return new TransactionRefund(
        LifecycleOuterClass.TransactionRefund.newBuilder()
            .setKey(Check.text(key))
            .setOriginalKey(Check.originalKey(originalKey)));
  }

  public String key() {
    return wire.getKey();
  }

  /**
   * Applies {@link Leg#withIncurred} to every refund. A recipient who was already paid goes into
   * debt.
   */
  public TransactionRefund withIncurred() {
    return new TransactionRefund(wire.toBuilder().setIncurred(true));
  }

  public TransactionRefund withDescription(String description) {
    return new TransactionRefund(wire.toBuilder().setDescription(Check.text(description)));
  }

  /** Adds pairs, up to 16 in all. */
  public TransactionRefund withMetadata(Map<String, String> metadata) {
    return new TransactionRefund(wire.toBuilder().putAllMetadata(Check.metadata(metadata)));
  }
}
