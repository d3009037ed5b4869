package farthing.client;

import farthing.v1.QueriesOuterClass.PageRequest;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Stream;

/** An immutable query that fetches pages on demand. Each page has the client's timeout. */
public final class Pager<T> {
  /** One page. It may be empty without being the last, whose {@code nextToken} is empty. */
  public record Page<T>(List<T> rows, String nextToken) {}

  private final Function<PageRequest, CompletableFuture<Page<T>>> fetch;
  private final PageRequest request;

  Pager(Function<PageRequest, CompletableFuture<Page<T>>> fetch, PageRequest request) {
    this.fetch = fetch;
    this.request = request;
  }

  /** Sets the rows per page: 100 by default and at most 1,000. */
  public Pager<T> withPageSize(int size) {
    return new Pager<>(
        fetch, request.toBuilder().setSize(Check.unsigned32("page size", size)).build());
  }

  /** Returns the same query with the newest rows first. */
  public Pager<T> reversed() {
    return new Pager<>(fetch, request.toBuilder().setReversed(true).build());
  }

  /** Fetches one page. The first has an empty token. */
  public CompletableFuture<Page<T>> page(String token) {
    return fetch.apply(request.toBuilder().setToken(token).build());
  }

  /**
   * Returns the rows of all pages. The stream blocks while it fetches, and may throw a {@link
   * FarthingException}.
   */
  public Stream<T> stream() {
    return PageStream.of(
        Futures.await(page("")),
        Page::rows,
        last ->
            last.nextToken.isEmpty()
                ? CompletableFuture.completedFuture(null)
                : page(last.nextToken));
  }

  /**
   * Passes the rows of all pages to an action, in order and without blocking. Cancel the future to
   * stop.
   */
  public CompletableFuture<Void> forEachAsync(Consumer<? super T> action) {
    var done = new CompletableFuture<Void>();
    visit("", action, done);
    return done;
  }

  private void visit(String token, Consumer<? super T> action, CompletableFuture<Void> done) {
    page(token)
        .thenAccept(
            page -> {
              page.rows.stream().takeWhile(row -> !done.isDone()).forEach(action);
              if (page.nextToken.isEmpty() || done.isDone()) {
                done.complete(null);
              } else {
                visit(page.nextToken, action, done);
              }
            })
        .exceptionally(
            error -> {
              done.completeExceptionally(error);
              return null;
            });
  }
}
