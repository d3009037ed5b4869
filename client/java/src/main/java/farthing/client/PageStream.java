package farthing.client;

import java.util.Iterator;
import java.util.List;
import java.util.Spliterators;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;

/** A blocking stream over pages. It checks for cancellation before each row, buffered or not. */
final class PageStream<P, T> extends Spliterators.AbstractSpliterator<T> {
  private final Function<P, List<T>> rowsOf;
  private final Function<P, CompletableFuture<P>> next;
  private P page;
  private Iterator<T> rows;
  private volatile CompletableFuture<P> pending;
  private volatile boolean closed;

  private PageStream(P first, Function<P, List<T>> rowsOf, Function<P, CompletableFuture<P>> next) {
    super(Long.MAX_VALUE, ORDERED);
    this.rowsOf = rowsOf;
    this.next = next;
    page = first;
    rows = rowsOf.apply(first).iterator();
  }

  /** {@code next} fetches the following page, which is null after the last. */
  static <P, T> Stream<T> of(
      P first, Function<P, List<T>> rowsOf, Function<P, CompletableFuture<P>> next) {
    var source = new PageStream<>(first, rowsOf, next);
    return StreamSupport.stream(source, false).onClose(source::close);
  }

  @Override
  public boolean tryAdvance(Consumer<? super T> action) {
    while (!closed && page != null) {
      if (Thread.currentThread().isInterrupted()) {
        throw new CancellationException("the thread was interrupted");
      }
      if (rows.hasNext()) {
        action.accept(rows.next());
        return true;
      }
      pending = next.apply(page);
      page = closed ? null : Futures.await(pending);
      if (page != null) {
        rows = rowsOf.apply(page).iterator();
      }
    }
    return false;
  }

  private void close() {
    closed = true;
    if (pending != null) {
      pending.complete(null);
    }
  }
}
