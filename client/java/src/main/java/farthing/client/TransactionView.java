package farthing.client;

import farthing.v1.BooksOuterClass;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;

/** A booked or declined transaction. A plain transfer appears as a transaction with one leg. */
public final class TransactionView extends Value {
  private final UUID id;
  private final String status;
  private final long timestamp;
  private final String key;
  private final String client;
  private final String description;
  private final Map<String, String> metadata;
  private final List<TransferView> legs;
  private final DeclineView decline;

  TransactionView(BooksOuterClass.TransactionView wire) {
    id = UUID.fromString(wire.getId());
    status = wire.getStatus();
    timestamp = wire.getTimestamp();
    key = wire.getKey();
    client = wire.getClient();
    description = wire.getDescription();
    metadata = wire.getMetadataMap();
    legs = Decode.each(wire.getLegsList(), leg -> TransferView.from(leg).orElseThrow());
    decline = wire.hasDecline() ? new DeclineView(wire.getDecline()) : null;
  }

  public UUID id() {
    return id;
  }

  /** Returns "ok", or why it was declined. */
  public String status() {
    return status;
  }

  public long timestamp() {
    return timestamp;
  }

  /** Returns its key. It is empty unless the caller sent it or has {@code support}. */
  public String key() {
    return key;
  }

  /** Returns the principal that sent it, under the same condition as {@link #key}. */
  public String client() {
    return client;
  }

  public String description() {
    return description;
  }

  public Map<String, String> metadata() {
    return metadata;
  }

  /** Returns the legs that the caller may read, in order. */
  public List<TransferView> legs() {
    return legs;
  }

  /** Returns the details of its decline, unless the status is "ok". */
  public Optional<DeclineView> decline() {
    return Optional.ofNullable(decline);
  }

  @Override
  List<Object> fields() {
    return Arrays.asList(id, status, timestamp, key, client, description, metadata, legs, decline);
  }
}
