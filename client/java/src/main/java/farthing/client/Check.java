package farthing.client;

import farthing.client.FarthingException.Kind;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;

/** Refuses input that the wire format would truncate or alter. */
final class Check {
  static final int MAX_ITEMS = 8189;
  static final int MAX_BILLING_ITEMS = 1000;
  static final int MAX_REQUEST_BYTES = 2 << 20;
  static final int MAX_SHARES = 16;
  private static final int MAX_CALL_KEY_BYTES = 255 - ":cost".length();
  private static final int MAX_QUANTITIES = 8;
  private static final long MAX_QUANTITY = (1L << 53) - 1;
  private static final Pattern QUANTITY_NAME = Pattern.compile("[A-Za-z0-9_]{1,32}");

  private Check() {}

  static FarthingException invalid(String message) {
    return new FarthingException(Kind.INVALID, "", message);
  }

  static void that(boolean condition, String message) {
    if (!condition) {
      throw invalid(message);
    }
  }

  static long range(String name, long value, long max) {
    if (value < 0 || value > max) {
      throw invalid(name + " is " + value + ", expected 0 to " + max);
    }
    return value;
  }

  static int unsigned32(String name, long value) {
    return (int) range(name, value, 0xffff_ffffL);
  }

  static int code(int code) {
    return (int) range("code", code, 0xffff);
  }

  static int scale(int scale) {
    return (int) range("scale", scale, Amounts.MAX_SCALE);
  }

  /** A fraction of a second would become 0, which means "never". */
  static int seconds(Duration timeout) {
    that(timeout.getNano() == 0, "the timeout must be a whole number of seconds");
    return unsigned32("the timeout in seconds", timeout.getSeconds());
  }

  /** Copies a call's items, so that the caller may reuse its list. */
  static <T> List<T> items(List<T> items, int max) {
    range("the number of items", items.size(), max);
    return List.copyOf(items);
  }

  /** Protobuf encodes an unpaired surrogate as "?", which would make different keys equal. */
  static String text(String text) {
    for (int i = 0; i < text.length(); ) {
      int point = text.codePointAt(i);
      that(
          point < Character.MIN_SURROGATE || point > Character.MAX_SURROGATE,
          "text contains an unpaired surrogate");
      i += Character.charCount(point);
    }
    return text;
  }

  /** In a filter, an empty account would match all accounts. */
  static String account(String account) {
    that(!account.isEmpty(), "the account is empty, expected a name or id");
    return text(account);
  }

  /** A ledger that was used without being created has an empty currency. */
  static String currency(String currency) {
    that(!currency.isEmpty(), "the currency is empty, expected one such as \"USD\"");
    return currency;
  }

  /** On the wire, an empty key means that there is none. */
  static String originalKey(String key) {
    that(!key.isEmpty(), "the original's key is empty");
    return text(key);
  }

  /** The key of a metered call leaves space for a suffix. */
  static String callKey(String key) {
    int bytes = text(key).getBytes(StandardCharsets.UTF_8).length;
    that(
        bytes > 0 && bytes <= MAX_CALL_KEY_BYTES,
        "the key of a metered call must have 1 to 250 bytes");
    // Its hold would use up the key of another call's settlement or void.
    that(
        !key.endsWith(":cost") && !key.endsWith(":void"),
        "the key of a metered call must not end in :cost or :void");
    return key;
  }

  static Map<String, String> metadata(Map<String, String> metadata) {
    metadata.keySet().forEach(Check::text);
    metadata.values().forEach(Check::text);
    return metadata;
  }

  static Map<String, Long> quantities(Map<String, Long> given) {
    Map<String, Long> quantities = Map.copyOf(given);
    range("the number of quantities", quantities.size(), MAX_QUANTITIES);
    quantities.forEach(
        (name, count) -> {
          that(
              QUANTITY_NAME.matcher(name).matches(),
              "a quantity's name must have 1 to 32 ASCII letters, digits and underscores");
          range("the quantity " + name, count, MAX_QUANTITY);
        });
    return quantities;
  }

  static String apiKey(String key) {
    that(
        key.matches("fk_\\p{XDigit}{16}_\\p{XDigit}{64}"),
        "the API key is malformed; `farthing api-key create` creates one");
    return key;
  }

  /** Converts to nanoseconds. Zero is refused, because it means that a time is not set. */
  static long timestamp(Instant time) {
    long nanos = TimeUnit.NANOSECONDS.convert(Duration.between(Instant.EPOCH, time));
    that(nanos > 0 && nanos < Long.MAX_VALUE, "a time must be between the years 1970 and 2262");
    return nanos;
  }
}
