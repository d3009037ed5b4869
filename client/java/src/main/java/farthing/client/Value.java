package farthing.client;

import com.google.gson.Gson;
import java.util.List;

/**
 * A result that is compared and printed by value. Unlike a record, it can gain fields without
 * breaking programs. An absent field is null, so that Gson needs no adapter.
 */
abstract class Value {
  private static final Gson GSON = new Gson();

  /** Returns every field, in a fixed order. */
  abstract List<Object> fields();

  @Override
  public boolean equals(Object other) {
    return other instanceof Value value
        && getClass() == value.getClass()
        && fields().equals(value.fields());
  }

  @Override
  public int hashCode() {
    return fields().hashCode();
  }

  @Override
  public String toString() {
    return getClass().getSimpleName() + GSON.toJson(this);
  }
}
