package farthing.client;

import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

/** Keeps one connection for all calls to a cluster or an edge. It runs on the {@link Loop}. */
abstract class Route {
  /** A request that is sent as a unary call or on a stream. */
  interface Message<R> {
    /** Makes one attempt. The cluster id is empty if unknown. */
    void sendOn(
        Connection connection,
        String clusterId,
        History history,
        long timeoutNanos,
        Consumer<R> succeeded,
        Consumer<Failure> failed);
  }

  private record Waiter(Runnable ready, Consumer<Failure> failed) {}

  final Loop loop;
  final Identity identity;
  final History history = new History();

  /** Empty until it is known. */
  String clusterId = "";

  /** Null while there is none. */
  Connection current;

  private final List<Waiter> waiters = new ArrayList<>();
  private Failure lastFailure;
  private boolean connecting;

  Route(Loop loop, Identity identity, List<Address> addresses) {
    this.loop = loop;
    this.identity = identity;
    lastFailure = Failure.unreachable("no response from " + addresses);
  }

  /** Looks for a connection, and later calls {@link #connected} or {@link #notConnected}. */
  abstract void connect();

  /** Whether to look for a better connection while the current one stays in use. */
  boolean needsCheck() {
    return false;
  }

  /** Runs {@code ready}, which may call {@link #send}, once there is a connection. */
  final void acquire(Runnable ready, Consumer<Failure> failed) {
    if (!connecting && (current == null || needsCheck())) {
      connecting = true;
      connect();
    }
    if (current == null) {
      waiters.add(new Waiter(ready, failed));
    } else {
      ready.run();
    }
  }

  final <R> void send(
      Message<R> message, long timeoutNanos, Consumer<R> succeeded, Consumer<Failure> failed) {
    Connection used = current;
    message.sendOn(
        used,
        clusterId,
        history,
        timeoutNanos,
        succeeded,
        failure -> {
          if (used == current) {
            currentFailed(failure);
          }
          failed.accept(failure);
        });
  }

  void currentFailed(Failure failure) {
    if (failure.has(Failure.Effect.RECONNECT)) {
      lastFailure = Failure.unreachable(failure.message());
      replace(null);
    }
  }

  /** Explains why a call has timed out. */
  final Failure delay() {
    return current == null ? lastFailure : Failure.TIMED_OUT;
  }

  final void replace(Connection next) {
    if (current != null && current != next) {
      current.retire();
    }
    current = next;
  }

  final void connected(Connection connection) {
    replace(connection);
    takeWaiters().forEach(waiter -> waiter.ready.run());
  }

  final void notConnected(Failure failure) {
    lastFailure = failure;
    takeWaiters().forEach(waiter -> waiter.failed.accept(failure));
  }

  private List<Waiter> takeWaiters() {
    connecting = false;
    List<Waiter> taken = List.copyOf(waiters);
    waiters.clear();
    return taken;
  }
}
