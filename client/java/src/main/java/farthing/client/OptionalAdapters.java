package farthing.client;

import com.google.gson.Gson;
import com.google.gson.JsonIOException;
import com.google.gson.TypeAdapter;
import com.google.gson.TypeAdapterFactory;
import com.google.gson.reflect.TypeToken;
import java.lang.reflect.ParameterizedType;
import java.time.Instant;
import java.util.Optional;
import java.util.OptionalInt;

/**
 * Makes Gson write an {@code Optional} or {@code OptionalInt} as its value or null. Results and
 * views need no registration. Register it to serialise a lookup's own {@code Optional}.
 */
public final class OptionalAdapters implements TypeAdapterFactory {
  @Override
  public <T> TypeAdapter<T> create(Gson gson, TypeToken<T> type) {
    if (type.getRawType() == OptionalInt.class) {
      return ResultAdapters.via(
          gson.getAdapter(Integer.class),
          (OptionalInt number) -> number != null && number.isPresent() ? number.getAsInt() : null,
          number -> number == null ? OptionalInt.empty() : OptionalInt.of(number));
    }
    if (type.getRawType() != Optional.class) {
      return null;
    }
    return wrap(
        gson.getAdapter(
            TypeToken.get(
                type.getType() instanceof ParameterizedType generic
                    ? generic.getActualTypeArguments()[0]
                    : Object.class)));
  }

  private static <T, V> TypeAdapter<T> wrap(TypeAdapter<V> content) {
    return ResultAdapters.via(
        content,
        (Optional<V> value) -> value == null ? null : value.orElse(null),
        Optional::ofNullable);
  }

  /** Writes an optional time as RFC 3339 text. Not every supported Gson can write an Instant. */
  static final class Time implements TypeAdapterFactory {
    @Override
    public <T> TypeAdapter<T> create(Gson gson, TypeToken<T> type) {
      return ResultAdapters.via(
          gson.getAdapter(String.class),
          (Optional<Instant> time) ->
              time == null ? null : time.map(Instant::toString).orElse(null),
          text -> Optional.ofNullable(text).map(Instant::parse));
    }
  }

  /** For fields of the SDK's records. An application's own adapter takes precedence. */
  static final class Fallback implements TypeAdapterFactory {
    @Override
    public <T> TypeAdapter<T> create(Gson gson, TypeToken<T> type) {
      try {
        // A failed lookup would leave an unusable entry in the cache of the original.
        return gson.newBuilder().create().getAdapter(type);
      } catch (JsonIOException unsupported) {
        return new OptionalAdapters().create(gson, type);
      }
    }
  }
}
