package farthing.client;

import io.grpc.Metadata;

/**
 * The latest position that a client has seen in its cluster's history. Nodes refuse the client if
 * their history lacks it. It runs on the {@link Loop}.
 */
final class History {
  private static final Metadata.Key<String> LAST_SEEN =
      Metadata.Key.of("farthing-last-seen", Metadata.ASCII_STRING_MARSHALLER);
  private static final Metadata.Key<String> CURRENT =
      Metadata.Key.of("farthing-history", Metadata.ASCII_STRING_MARSHALLER);

  /** Later positions sort higher. */
  private String position = "";

  void addTo(Metadata request) {
    if (!position.isEmpty()) {
      request.put(LAST_SEEN, position);
    }
  }

  void advance(Metadata response) {
    advance(response.get(CURRENT));
  }

  void advance(String current) {
    if (current != null && current.compareTo(position) > 0) {
      position = current;
    }
  }
}
