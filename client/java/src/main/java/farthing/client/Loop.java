package farthing.client;

import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/**
 * The thread that owns a client's calls, queues and connections, so that they need no locks.
 * Futures complete on another executor, where application code cannot stall it.
 */
final class Loop implements Executor {
  final Set<Call<?, ?>> calls = new HashSet<>();
  final Set<Connection> connections = new HashSet<>();

  private final ScheduledThreadPoolExecutor thread =
      new ScheduledThreadPoolExecutor(1, Loop::newThread);
  private final AtomicLong queuedBytes = new AtomicLong();
  private final long maxBytes;
  private final Executor defaultCallbacks = new Callbacks(this);
  private final Executor callbacks;
  private volatile boolean closed;

  /** {@code callbacks} is null for the default. */
  Loop(long maxBytes, Executor callbacks) {
    this.maxBytes = maxBytes;
    this.callbacks = callbacks == null ? defaultCallbacks : callbacks;
    thread.setRemoveOnCancelPolicy(true);
    // The thread ends when idle. A shutdown would reject the last callbacks from gRPC.
    thread.setKeepAliveTime(5, TimeUnit.SECONDS);
    thread.allowCoreThreadTimeOut(true);
  }

  static Thread newThread(Runnable task) {
    Thread thread = new Thread(null, task, "farthing-client", 0, false);
    thread.setDaemon(true);
    return thread;
  }

  /** Clamps a duration, so that sums of them cannot overflow. */
  static long nanos(Duration duration) {
    return Math.max(0, Math.min(TimeUnit.NANOSECONDS.convert(duration), Long.MAX_VALUE / 4));
  }

  @Override
  public void execute(Runnable task) {
    thread.execute(task);
  }

  Future<?> after(long nanos, Runnable task) {
    return thread.schedule(task, nanos, TimeUnit.NANOSECONDS);
  }

  void callBack(Runnable task) {
    try {
      callbacks.execute(task);
    } catch (RejectedExecutionException error) {
      // The result of a write must reach the caller.
      defaultCallbacks.execute(task);
    }
  }

  /** Reserves queue space from any thread. An empty queue takes a call of any size. */
  boolean reserve(long bytes) {
    long before = queuedBytes.getAndAdd(bytes);
    if (before > 0 && before + bytes > maxBytes) {
      release(bytes);
      return false;
    }
    return true;
  }

  void release(long bytes) {
    queuedBytes.addAndGet(-bytes);
  }

  boolean closed() {
    return closed;
  }

  void close() {
    closed = true;
    execute(
        () -> {
          List.copyOf(calls).forEach(call -> call.abort(Failure.CLOSED));
          List.copyOf(connections).forEach(Connection::close);
        });
  }
}
