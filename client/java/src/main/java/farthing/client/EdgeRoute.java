package farthing.client;

import farthing.client.FarthingException.Kind;
import java.util.List;

/** Connects to one edge. */
final class EdgeRoute extends Route {
  final Address address;
  private boolean closed;

  EdgeRoute(Route cluster, Address address) {
    super(cluster.loop, cluster.identity, List.of(address));
    this.address = address;
  }

  @Override
  void connect() {
    if (closed) {
      loop.execute(() -> notConnected(Failure.CLOSED));
    } else {
      Connection.open(
          loop,
          identity,
          address,
          "edge.farthing.internal",
          Timeouts.connectNanos,
          this::opened,
          this::notConnected);
    }
  }

  /**
   * Also reconnects after a timeout, so that later payments can fall back if the edge has stalled.
   */
  @Override
  void currentFailed(Failure failure) {
    super.currentFailed(
        failure.kind() == Kind.DEADLINE ? failure.with(Failure.Effect.RECONNECT) : failure);
  }

  private void opened(Connection connection) {
    if (closed) {
      connection.close();
      notConnected(Failure.CLOSED);
    } else {
      connected(connection);
    }
  }

  void close() {
    loop.execute(
        () -> {
          closed = true;
          replace(null);
        });
  }
}
