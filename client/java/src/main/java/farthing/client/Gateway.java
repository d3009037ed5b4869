package farthing.client;

import farthing.client.FarthingException.Kind;
import java.io.IOException;
import java.net.ConnectException;
import java.net.URI;
import java.net.URISyntaxException;
import java.net.http.HttpClient;
import java.net.http.HttpConnectTimeoutException;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.security.GeneralSecurityException;
import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.function.Function;
import java.util.function.Supplier;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLHandshakeException;

/** Sends HTTP requests to one gateway, a few at a time. Its queue belongs to the {@link Loop}. */
final class Gateway {
  private static final int MAX_IN_FLIGHT = 32;
  private static final int OVERHEAD_BYTES = 2048;

  /** {@code sendAsync} completes on the common pool, which application code can block. */
  private static final ExecutorService SENDERS = Executors.newCachedThreadPool(Loop::newThread);

  final Loop loop = new Loop(64 << 20, null);
  private final String base;
  private final String apiKey;
  private final HttpClient http;
  private final Set<Entry<?>> queue = new LinkedHashSet<>();
  private int inFlight;

  /** {@code ca} is null for the JVM's trust store. */
  Gateway(String url, String apiKey, String ca) {
    Check.that(
        isUsable(url),
        "the gateway URL must be https, or http on loopback, without a user, query or fragment");
    base = url.replaceFirst("/+$", "");
    this.apiKey = Check.apiKey(apiKey);
    var builder =
        HttpClient.newBuilder()
            .version(HttpClient.Version.HTTP_1_1)
            .proxy(HttpClient.Builder.NO_PROXY)
            .followRedirects(HttpClient.Redirect.NEVER)
            .connectTimeout(Duration.ofNanos(Timeouts.connectNanos));
    if (ca != null) {
      try {
        SSLContext context = SSLContext.getInstance("TLS");
        context.init(null, Identity.trust(ca), null);
        builder.sslContext(context);
      } catch (IOException | GeneralSecurityException error) {
        throw new FarthingException(Kind.IDENTITY, "", "unusable CA certificate: " + error);
      }
    }
    http = builder.build();
  }

  private static boolean isUsable(String url) {
    try {
      URI uri = new URI(url);
      return uri.getHost() != null
          && uri.getPort() <= 0xffff
          && uri.getUserInfo() == null
          && uri.getQuery() == null
          && uri.getFragment() == null
          && ("https".equals(uri.getScheme())
              || ("http".equals(uri.getScheme()) && Address.isLoopback(uri.getHost())));
    } catch (URISyntaxException error) {
      return false;
    }
  }

  HttpRequest.Builder request(String path) {
    return HttpRequest.newBuilder(URI.create(base + path))
        .header("Authorization", "Bearer " + apiKey);
  }

  /** {@code references} is null for a read. */
  <T> CompletableFuture<T> call(
      HttpRequest.Builder request,
      Options options,
      Supplier<List<?>> references,
      Function<JsonFields, T> decode) {
    if (!options.traceparent().isEmpty()) {
      request.header("traceparent", options.traceparent());
    }
    return new Entry<>(
            request.build(), decode, new Call.Spec<>(options, references, (reply, doubt) -> reply))
        .start()
        .thenApply(GatewayReply::orThrow);
  }

  private void sendQueued() {
    while (inFlight < MAX_IN_FLIGHT && !queue.isEmpty()) {
      Entry<?> entry = queue.iterator().next();
      queue.remove(entry);
      if (entry.beginSending()) {
        entry.send();
      }
    }
  }

  private final class Entry<T> extends Call<GatewayReply<T>, GatewayReply<T>> {
    private final HttpRequest request;
    private final Function<JsonFields, T> decode;
    private CompletableFuture<GatewayReply<T>> pending;

    Entry(
        HttpRequest request,
        Function<JsonFields, T> decode,
        Spec<GatewayReply<T>, GatewayReply<T>> spec) {
      super(
          loop,
          spec,
          OVERHEAD_BYTES + request.bodyPublisher().map(body -> body.contentLength()).orElse(0L));
      this.request = request;
      this.decode = decode;
    }

    @Override
    void attempt() {
      queue.add(this);
      sendQueued();
    }

    @Override
    Failure delay() {
      return Failure.TIMED_OUT;
    }

    @Override
    void abort(Failure failure) {
      queue.remove(this);
      super.abort(failure);
      if (pending != null) {
        pending.complete(GatewayReply.failed(failure));
      }
    }

    void send() {
      inFlight++;
      var attempt = new CompletableFuture<GatewayReply<T>>();
      pending = attempt;
      Future<?> sender = SENDERS.submit(() -> attempt.complete(exchange()));
      // A request's own timeout would not cover a body that stalls.
      Future<?> timer =
          loop.after(
              Timeouts.attemptNanos,
              () ->
                  attempt.complete(
                      GatewayReply.failed(Failure.TIMED_OUT.with(Failure.Effect.DOUBT))));
      attempt.thenAcceptAsync(
          reply -> {
            timer.cancel(false);
            sender.cancel(true);
            inFlight--;
            if (reply.failure() == null) {
              succeeded(reply);
            } else {
              failed(reply.failure());
            }
            sendQueued();
          },
          loop);
    }

    private GatewayReply<T> exchange() throws InterruptedException {
      try {
        return GatewayReply.from(http.send(request, HttpResponse.BodyHandlers.ofString()), decode);
      } catch (ConnectException | HttpConnectTimeoutException | SSLHandshakeException error) {
        return GatewayReply.failed(Failure.unreachable(base + ": " + error));
      } catch (IOException | RuntimeException error) {
        return GatewayReply.failed(
            Failure.unreachable(base + ": " + error).with(Failure.Effect.DOUBT));
      }
    }
  }
}
