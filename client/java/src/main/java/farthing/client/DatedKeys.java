package farthing.client;

import java.time.Instant;
import java.util.Locale;
import java.util.UUID;

/**
 * Creates idempotency keys that show their age. A cluster with a retention forgets a dated key with
 * its transaction, and then refuses it with the reason KEY_EXPIRED.
 */
public final class DatedKeys {
  private DatedKeys() {}

  /** Returns a random key with the current second. Store it, and retry with the same key. */
  public static String next() {
    return of(UUID.randomUUID().toString(), Instant.now());
  }

  /**
   * Returns the key of something that has a name and a stored time, such as an order. Never pass
   * the current time: a retry would get another key and pay twice.
   */
  public static String of(String name, Instant at) {
    long second = at.getEpochSecond();
    Check.that(second >> 32 == 0, "the time of a dated key must be from 1970 to February 2106");
    return String.format(Locale.ROOT, "dated~%010d~%s", second, Check.text(name));
  }
}
