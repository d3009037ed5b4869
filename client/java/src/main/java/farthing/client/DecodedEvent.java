package farthing.client;

import farthing.v1.Decoded;
import java.util.List;

/**
 * A whole transaction, or a change of an account, stream, payout or deposit.
 *
 * @param kind such as {@code transaction.created}; later versions add kinds
 * @param subject such as {@code transaction/UUID}
 * @param json the whole event, as {@code decoded-event.schema.json} describes it
 */
public record DecodedEvent(
    long sequence, long timestamp, String kind, String subject, String json) {
  /**
   * The result of one poll, which may have no events. The next poll starts after {@code
   * lastSequence}.
   */
  public record Page(List<DecodedEvent> events, long lastSequence) {}

  static DecodedEvent from(Decoded.DecodedEvent wire) {
    return new DecodedEvent(
        wire.getSequence(), wire.getTimestamp(), wire.getKind(), wire.getSubject(), wire.getJson());
  }
}
