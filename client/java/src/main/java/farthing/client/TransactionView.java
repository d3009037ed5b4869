package farthing.client;

import com.google.gson.annotations.JsonAdapter;
import farthing.v1.BooksOuterClass;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;

/**
 * A booked or declined transaction. A plain transfer appears as a transaction with one leg.
 *
 * @param status "ok", or why it was declined
 * @param key its key. It is empty outside the sender's key space, unless the caller has {@code
 *     support}
 * @param client the principal that sent it, under the same condition as {@link #key}
 * @param legs the legs that the caller may read, in order
 * @param decline the details of its decline, unless the status is "ok"
 * @param usedAt the time of use that it stated
 */
public record TransactionView(
    UUID id,
    String status,
    long timestamp,
    String key,
    String client,
    String description,
    Map<String, String> metadata,
    List<TransferView> legs,
    @JsonAdapter(value = OptionalAdapters.Fallback.class, nullSafe = false)
        Optional<DeclineView> decline,
    Map<String, Long> quantities,
    @JsonAdapter(value = OptionalAdapters.Time.class, nullSafe = false) Optional<Instant> usedAt) {
  static TransactionView from(BooksOuterClass.TransactionView wire) {
    return new TransactionView(
        UUID.fromString(wire.getId()),
        wire.getStatus(),
        wire.getTimestamp(),
        wire.getKey(),
        wire.getClient(),
        wire.getDescription(),
        wire.getMetadataMap(),
        Decode.each(wire.getLegsList(), leg -> TransferView.from(leg).orElseThrow()),
        wire.hasDecline() ? Optional.of(DeclineView.from(wire.getDecline())) : Optional.empty(),
        wire.getQuantitiesMap(),
        Decode.optionalTime(wire.getUsedAt()));
  }
}
