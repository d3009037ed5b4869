package farthing.client;

import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The host and port of a node, load balancer or edge. */
record Address(String host, int port) {
  private static final Pattern FORMAT =
      Pattern.compile("(?:https?://)?([\\w.-]+|\\[[\\p{XDigit}:.]+]):(\\d{1,5})/?");
  private static final Pattern LOOPBACK =
      Pattern.compile("(?i)localhost|\\[::1]|127(\\.(25[0-5]|2[0-4]\\d|1?\\d?\\d)){3}");

  /** Decides by the text alone, because a name can resolve differently later. */
  static boolean isLoopback(String host) {
    return LOOPBACK.matcher(host).matches();
  }

  static Optional<Address> tryParse(String text) {
    Matcher match = FORMAT.matcher(text.strip());
    if (!match.matches()) {
      return Optional.empty();
    }
    return Optional.of(new Address(match.group(1), Integer.parseInt(match.group(2))))
        .filter(it -> it.port > 0 && it.port <= 0xffff);
  }

  static Address parse(String text) {
    return tryParse(text)
        .orElseThrow(() -> Check.invalid("endpoint \"" + text + "\" is not host:port"));
  }

  @Override
  public String toString() {
    return host + ":" + port;
  }
}
