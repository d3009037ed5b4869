package farthing.client;

import com.google.gson.JsonObject;
import farthing.client.FarthingException.Kind;
import java.net.http.HttpResponse;
import java.util.Locale;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

/** What one HTTP attempt gave. Exactly one component is set. A value or a decline ends doubt. */
record GatewayReply<T>(T value, FarthingException decline, Failure failure) {
  static <T> GatewayReply<T> failed(Failure failure) {
    return new GatewayReply<>(null, null, failure);
  }

  /** Throws if a success is malformed. */
  static <T> GatewayReply<T> from(HttpResponse<String> response, Function<JsonFields, T> decode) {
    int status = response.statusCode();
    if (status == 200 || status == 201) {
      return new GatewayReply<>(decode.apply(JsonFields.parse(response.body())), null, null);
    }
    JsonFields problem = problem(response.body());
    if (status == 409) {
      String code = Decode.status(problem.text("code"));
      return new GatewayReply<>(
          null, FarthingException.declined(code, problem.textOrEmpty("cause"), ""), null);
    }
    String reason = problem.textOrEmpty("code").toUpperCase(Locale.ROOT);
    String message = ("HTTP " + status + " " + problem.textOrEmpty("detail")).strip();
    if (status == 408 || status == 429 || status >= 500) {
      long pauseSeconds =
          response
              .headers()
              .firstValue("Retry-After")
              .filter(text -> text.matches("\\d{1,6}"))
              .map(Long::parseLong)
              .orElse(0L);
      return failed(
          new Failure(
              status == 429 ? Kind.OVERLOADED : Kind.NOT_REACHABLE,
              reason,
              message,
              Set.of(Failure.Effect.RETRY, Failure.Effect.DOUBT),
              TimeUnit.SECONDS.toNanos(pauseSeconds)));
    }
    Kind kind = Set.of(400, 413, 415, 422).contains(status) ? Kind.INVALID : Kind.REFUSED;
    // The gateway sends no redirect, so one does not show what became of the request.
    return failed(
        new Failure(
            kind, reason, message, status < 400 ? Set.of(Failure.Effect.DOUBT) : Set.of(), 0));
  }

  T orThrow() {
    if (decline != null) {
      throw decline;
    }
    return value;
  }

  /** A load balancer's error page has no problem details. */
  private static JsonFields problem(String body) {
    try {
      return JsonFields.parse(body);
    } catch (RuntimeException error) {
      return new JsonFields(new JsonObject());
    }
  }
}
