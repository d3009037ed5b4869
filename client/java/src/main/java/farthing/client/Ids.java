package farthing.client;

import java.util.HexFormat;
import java.util.UUID;
import java.util.regex.Pattern;

/** Creates and parses 128-bit ids. */
public final class Ids {
  /** The value of an id field that is not set. */
  public static final UUID NONE = new UUID(0, 0);

  private static final Pattern FORMAT =
      Pattern.compile("\\p{XDigit}{8}(-\\p{XDigit}{4}){3}-\\p{XDigit}{12}|\\p{XDigit}{32}");

  private Ids() {}

  /**
   * Returns a new time-ordered (version 7) UUID. Keep it to resend the item after an unknown
   * outcome.
   */
  public static UUID next() {
    UUID random = UUID.randomUUID();
    long high = System.currentTimeMillis() << 16 | 0x7000 | random.getMostSignificantBits() & 0xfff;
    return new UUID(high, random.getLeastSignificantBits());
  }

  static boolean isId(String text) {
    return FORMAT.matcher(text).matches();
  }

  /**
   * Parses a UUID or 32 hexadecimal digits. Unlike {@link UUID#fromString}, it refuses missing
   * digits.
   */
  public static UUID parse(String text) {
    Check.that(isId(text), "an id must be a UUID or 32 hexadecimal digits");
    String digits = text.replace("-", "");
    return new UUID(
        HexFormat.fromHexDigitsToLong(digits, 0, 16),
        HexFormat.fromHexDigitsToLong(digits, 16, 32));
  }
}
