package farthing.client;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/**
 * Combines concurrent calls into requests. Each call retries for itself, and so keeps its own
 * deadline and doubt.
 */
final class Batcher<R> {
  static final int MAX_IN_FLIGHT = 16;

  /** More small requests in flight would only make each of them smaller. */
  static final int MAX_SMALL_IN_FLIGHT = 2;

  private static final int LARGE_ITEMS = 1024;

  /** Roughly the memory of a call besides its items. */
  private static final int OVERHEAD_BYTES = 512;

  /**
   * One call's share of a request.
   *
   * @param data encoded items, which can be concatenated
   * @param items what counts towards the limit of a request
   */
  record Part(byte[] data, int results, int items, boolean alone) {}

  interface Encoder<R> {
    Route.Message<List<R>> encode(byte[] data, String traceparent);
  }

  private final Route route;
  private final Encoder<R> encoder;
  private final Set<Entry<?>> queue = new LinkedHashSet<>();
  private long queuedWeight;
  private int inFlight;
  private boolean scheduled;

  Batcher(Route route, Encoder<R> encoder) {
    this.route = route;
    this.encoder = encoder;
  }

  /** Queues a call from any thread. Everything else runs on the {@link Loop}. */
  <T> CompletableFuture<List<T>> submit(Part part, Call.Spec<List<R>, List<T>> spec) {
    return part.results == 0
        ? CompletableFuture.completedFuture(List.of())
        : new Entry<>(part, spec).start();
  }

  private void schedule() {
    int limit = queuedWeight >= LARGE_ITEMS ? MAX_IN_FLIGHT : MAX_SMALL_IN_FLIGHT;
    if (!scheduled && !queue.isEmpty() && inFlight < limit) {
      scheduled = true;
      // Calls that are already waiting for the loop join this request.
      route.loop.execute(() -> route.acquire(this::sendNext, this::failQueued));
    }
  }

  private void failQueued(Failure failure) {
    scheduled = false;
    for (Entry<?> entry : List.copyOf(queue)) {
      entry.dequeue();
      entry.failed(failure);
    }
  }

  private void sendNext() {
    List<Entry<?>> batch = new ArrayList<>();
    int items = 0;
    int bytes = 0;
    while (!queue.isEmpty()) {
      Entry<?> entry = queue.iterator().next();
      boolean fits =
          items + entry.part.items <= Check.MAX_ITEMS
              && bytes + entry.part.data.length <= Check.MAX_REQUEST_BYTES;
      if (!batch.isEmpty() && (!fits || entry.alone || batch.get(0).alone)) {
        break;
      }
      entry.dequeue();
      if (entry.beginSending()) {
        batch.add(entry);
        items += entry.part.items;
        bytes += entry.part.data.length;
      }
    }
    if (!batch.isEmpty()) {
      send(batch, bytes);
    }
    scheduled = false;
    schedule();
  }

  private void send(List<Entry<?>> batch, int bytes) {
    ByteBuffer data = ByteBuffer.allocate(bytes);
    long timeoutNanos = 0;
    String traceparent = "";
    for (Entry<?> entry : batch) {
      data.put(entry.part.data);
      traceparent = Options.preferred(traceparent, entry.traceparent());
      timeoutNanos = Math.max(timeoutNanos, entry.remainingNanos());
    }
    inFlight++;
    route.send(
        encoder.encode(data.array(), traceparent),
        timeoutNanos,
        results -> deliver(batch, results),
        failure -> fail(batch, failure));
  }

  private void deliver(List<Entry<?>> batch, List<R> results) {
    try {
      Decode.exactly(batch.stream().mapToInt(entry -> entry.part.results).sum(), results);
    } catch (IllegalStateException error) {
      fail(batch, Failure.malformed(error));
      return;
    }
    int first = 0;
    for (Entry<?> entry : batch) {
      entry.succeeded(results.subList(first, first + entry.part.results));
      first += entry.part.results;
    }
    inFlight--;
    schedule();
  }

  private void fail(List<Entry<?>> batch, Failure failure) {
    for (Entry<?> entry : batch) {
      if (batch.size() > 1 && failure.has(Failure.Effect.SEPARATE)) {
        entry.alone = true;
        entry.retryAtOnce(failure);
      } else {
        entry.failed(failure);
      }
    }
    inFlight--;
    schedule();
  }

  private final class Entry<T> extends Call<List<R>, T> {
    final Part part;
    boolean alone;

    Entry(Part part, Spec<List<R>, T> spec) {
      super(route.loop, spec, part.data.length + OVERHEAD_BYTES);
      this.part = part;
      alone = part.alone;
    }

    @Override
    Failure delay() {
      return route.delay();
    }

    @Override
    void attempt() {
      queue.add(this);
      queuedWeight += weight();
      schedule();
    }

    @Override
    void abort(Failure failure) {
      dequeue();
      super.abort(failure);
    }

    void dequeue() {
      if (queue.remove(this)) {
        queuedWeight -= weight();
      }
    }

    /** A call that travels alone gains nothing by waiting for others. */
    private int weight() {
      return alone ? LARGE_ITEMS : part.items;
    }
  }
}
