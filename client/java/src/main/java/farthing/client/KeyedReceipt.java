package farthing.client;

import java.util.UUID;

/**
 * The decision on a payment by name and key.
 *
 * @param byLedger the ledger decided instead of the edge
 * @param status the edge's answer, such as "accepted" or "too_risky", or the ledger's status
 * @param transferId the id that the key stands for
 * @param replayed an earlier request used the key
 * @param verdict the edge's packed risk verdict in hexadecimal; empty if it has none
 */
public record KeyedReceipt(
    boolean paid,
    boolean byLedger,
    String status,
    UUID transferId,
    boolean replayed,
    String verdict) {
  /** Throws a {@link FarthingException} unless the payment was made. */
  public KeyedReceipt orThrow() {
    if (paid) {
      return this;
    }
    throw status.equals("id_taken") || status.startsWith("exists_with_different")
        ? new KeyConflictException(status)
        : FarthingException.declined(status, "");
  }
}
