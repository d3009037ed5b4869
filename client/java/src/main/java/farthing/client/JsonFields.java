package farthing.client;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import java.math.BigDecimal;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Function;

/** Reads an object of a gateway response. Any exception marks the response as malformed. */
record JsonFields(JsonObject json) {
  static JsonFields parse(String text) {
    return new JsonFields(JsonParser.parseString(text).getAsJsonObject());
  }

  String text(String name) {
    return find(name)
        .orElseThrow(() -> new IllegalStateException(name + " is missing"))
        .getAsString();
  }

  String textOrEmpty(String name) {
    return find(name).map(JsonElement::getAsString).orElse("");
  }

  UUID id(String name) {
    return Ids.parse(text(name));
  }

  BigDecimal amount(String name) {
    return Amounts.parse(text(name));
  }

  long timestamp(String name) {
    return Duration.between(Instant.EPOCH, Instant.parse(text(name))).toNanos();
  }

  Optional<JsonFields> object(String name) {
    return find(name).map(value -> new JsonFields(value.getAsJsonObject()));
  }

  <T> List<T> list(String name, Function<JsonFields, T> decode) {
    return Decode.each(
        json.getAsJsonArray(name).asList(),
        item -> decode.apply(new JsonFields(item.getAsJsonObject())));
  }

  private Optional<JsonElement> find(String name) {
    return Optional.ofNullable(json.get(name)).filter(value -> !value.isJsonNull());
  }
}
