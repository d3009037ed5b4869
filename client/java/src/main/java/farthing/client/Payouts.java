package farthing.client;

import com.google.gson.JsonObject;
import farthing.v1.LifecycleOuterClass.ListPayoutsRequest;
import farthing.v1.QueriesOuterClass.PageRequest;
import java.net.URLEncoder;
import java.net.http.HttpRequest;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;

/**
 * A thread-safe client of the gateway's payouts. Calls retry and fail like those of {@link Client},
 * and a decline fails the future. It uses no proxy and follows no redirect.
 */
public final class Payouts implements AutoCloseable {
  private final Gateway gateway;
  private final Options options;

  private Payouts(Gateway gateway, Options options) {
    this.gateway = gateway;
    this.options = options;
  }

  /** Takes an https URL whose CA the JVM trusts, or an http URL on loopback. */
  public static Payouts of(String url, String apiKey) {
    return new Payouts(new Gateway(url, apiKey, null), Options.DEFAULT);
  }

  /** Trusts only the CAs in a PEM text. */
  public static Payouts of(String url, String apiKey, String ca) {
    return new Payouts(new Gateway(url, apiKey, Objects.requireNonNull(ca)), Options.DEFAULT);
  }

  /** Returns a view with another timeout, which includes retries. The default is 10 s. */
  public Payouts withTimeout(Duration timeout) {
    return new Payouts(gateway, options.withTimeout(Loop.nanos(timeout)));
  }

  /** Returns a view whose calls carry a W3C trace context. A null or malformed value is dropped. */
  public Payouts withTraceparent(String traceparent) {
    return new Payouts(gateway, options.withTraceparent(traceparent));
  }

  /** Reserves the funds and starts a payout, at most once per idempotency key. */
  public CompletableFuture<Payout> create(String key, NewPayout payout) {
    return Futures.checked(
        () -> {
          Check.that(
              key.matches("[!-~]{1,255}"),
              "a payout's key must be 1 to 255 visible ASCII characters");
          return post(
              gateway.request("/v1/payouts").header("Idempotency-Key", key), payout.json, key);
        });
  }

  /** Cancels a payout that has not been sent, or fails with "not_cancellable". A repeat is ok. */
  public CompletableFuture<Payout> cancel(UUID id) {
    return post(gateway.request("/v1/payouts/" + id + "/cancel"), new JsonObject(), id.toString());
  }

  /** Looks up one of the caller's payouts. */
  public CompletableFuture<Optional<Payout>> get(UUID id) {
    return gateway
        .call(gateway.request("/v1/payouts/" + id), options, null, Payout::from)
        .thenApply(Optional::of)
        .exceptionally(
            failure -> {
              RuntimeException error = Futures.unwrap(failure);
              if (error instanceof FarthingException known && known.reason().equals("NOT_FOUND")) {
                return Optional.empty();
              }
              throw error;
            });
  }

  /** Lists the caller's payouts, oldest first and at most 250 a page. */
  public Pager<PayoutView> list(PayoutQuery query) {
    return new Pager<>(
        page ->
            gateway.call(
                gateway.request("/v1/payouts" + parameters(query.wire, page)),
                options,
                null,
                json ->
                    new Pager.Page<>(
                        json.list("data", PayoutView::from), json.textOrEmpty("next_cursor"))),
        PageRequest.getDefaultInstance());
  }

  /** Closes the client with all its views. Writes in flight have an unknown outcome. */
  @Override
  public void close() {
    gateway.loop.close();
  }

  private CompletableFuture<Payout> post(
      HttpRequest.Builder request, JsonObject body, String reference) {
    request
        .header("Content-Type", "application/json")
        .POST(HttpRequest.BodyPublishers.ofString(body.toString()));
    return gateway.call(request, options, () -> List.of(reference), Payout::from);
  }

  private static String parameters(ListPayoutsRequest query, PageRequest page) {
    var values =
        Map.of(
            "account",
            query.getAccount(),
            "status",
            query.getStatus(),
            "ledger",
            query.getLedger() == 0 ? "" : Integer.toUnsignedString(query.getLedger()),
            "limit",
            page.getSize() == 0 ? "" : Integer.toString(Math.min(page.getSize(), 250)),
            "order",
            page.getReversed() ? "desc" : "asc",
            "cursor",
            page.getToken());
    return values.entrySet().stream()
        .filter(pair -> !pair.getValue().isEmpty())
        .map(
            pair ->
                pair.getKey() + "=" + URLEncoder.encode(pair.getValue(), StandardCharsets.UTF_8))
        .collect(Collectors.joining("&", "?", ""));
  }
}
