package farthing.client;

import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;

/** What one view of a client adds to its calls. {@code traceparent} is valid or empty. */
record Options(long timeoutNanos, String traceparent) {
  static final Options DEFAULT = new Options(TimeUnit.SECONDS.toNanos(10), "");
  private static final Pattern TRACEPARENT =
      Pattern.compile("00-(?!0{32})[0-9a-f]{32}-(?!0{16})[0-9a-f]{16}-[0-9a-f]{2}");

  Options withTimeout(long nanos) {
    return new Options(nanos, traceparent);
  }

  /** Returns the options for a later request of a call that began at this {@code nanoTime}. */
  Options since(long startNanos) {
    return withTimeout(Math.max(0, timeoutNanos - (System.nanoTime() - startNanos)));
  }

  /** The value often comes from an incoming request, whose bad header must not fail a payment. */
  Options withTraceparent(String value) {
    return new Options(
        timeoutNanos, value != null && TRACEPARENT.matcher(value).matches() ? value : "");
  }

  /** Chooses the trace of a shared request, preferring a sampled one. */
  static String preferred(String first, String second) {
    return second.isEmpty() || sampled(first) ? first : second;
  }

  private static boolean sampled(String traceparent) {
    return !traceparent.isEmpty()
        && Character.digit(traceparent.charAt(traceparent.length() - 1), 16) % 2 == 1;
  }
}
