package farthing.client;

import farthing.v1.StreamsOuterClass.StreamPage;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;

/** Payments at a rate per second, from {@link Client#streams}. */
public final class PaymentStreams {
  private final Reads reads;
  private final Writes writes;

  PaymentStreams(Reads reads, Writes writes) {
    this.reads = reads;
    this.writes = writes;
  }

  /** Applies one change at most once. The future fails unless the result is ok. */
  public CompletableFuture<StreamResult> change(StreamChange change) {
    return changeAll(List.of(change)).thenApply(results -> results.get(0).orThrow());
  }

  /** Applies up to 1,000 independent changes in order. Check each result. */
  public CompletableFuture<List<StreamResult>> changeAll(List<StreamChange> changes) {
    return Futures.checked(() -> writes.changeStreams(changes, reads.options()));
  }

  public CompletableFuture<Optional<StreamView>> get(UUID id) {
    return getAll(List.of(id)).thenApply(found -> found.get(0));
  }

  /** Looks up at most 1,000 streams. */
  public CompletableFuture<List<Optional<StreamView>>> getAll(List<UUID> ids) {
    return reads.get(
        "Streams/GetStreams",
        ids,
        StreamPage.parser(),
        reply -> Decode.each(reply.getStreamsList(), StreamView::find));
  }

  /** Lists streams by id. The order cannot be reversed. */
  public Pager<StreamView> list(StreamQuery query) {
    return reads.pager(
        "Lifecycle/ListStreams",
        page -> query.wire.toBuilder().setPage(page).setConsistency(reads.consistency()),
        StreamPage.parser(),
        reply -> Reads.page(reply.getStreamsList(), StreamView::from, reply.getNextPageToken()));
  }
}
