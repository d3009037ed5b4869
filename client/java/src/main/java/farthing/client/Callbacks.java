package farthing.client;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.ForkJoinPool;
import java.util.concurrent.ForkJoinTask;
import java.util.concurrent.Future;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/**
 * Completes futures on a shared pool, or on extra threads while application code blocks that pool.
 * Only its {@link Loop} calls it.
 */
final class Callbacks implements Executor {
  private static final long STALL_NANOS = TimeUnit.MILLISECONDS.toNanos(50);
  private static final int MAX_EXTRA_THREADS = 4096;
  private static final Pool POOL = new Pool();
  private static final Executor EXTRA =
      new ThreadPoolExecutor(
          0,
          MAX_EXTRA_THREADS,
          5,
          TimeUnit.SECONDS,
          new SynchronousQueue<>(),
          Loop::newThread,
          (task, full) -> POOL.execute(task));

  /** Unfinished while the pool is stalled. */
  private static volatile Future<?> recovery = CompletableFuture.completedFuture(null);

  private final Loop loop;
  private boolean watching;
  private boolean submittedSinceProbe;

  Callbacks(Loop loop) {
    this.loop = loop;
  }

  @Override
  public void execute(Runnable task) {
    (recovery.isDone() ? POOL : EXTRA).execute(task);
    submittedSinceProbe = true;
    if (!watching) {
      probe();
    }
  }

  /** Queues an empty task behind this loop's callbacks, to see whether they start in time. */
  private void probe() {
    watching = true;
    submittedSinceProbe = false;
    Future<?> probe = POOL.submit(() -> {});
    loop.after(
        STALL_NANOS,
        () -> {
          if (!probe.isDone()) {
            POOL.moveQueuedTasks();
          }
          watching = false;
          if (submittedSinceProbe) {
            probe();
          }
        });
  }

  private static final class Pool extends ForkJoinPool {
    Pool() {
      super(
          Math.max(2, Runtime.getRuntime().availableProcessors()),
          defaultForkJoinWorkerThreadFactory,
          null,
          true);
    }

    synchronized void moveQueuedTasks() {
      List<ForkJoinTask<?>> queued = new ArrayList<>();
      for (var task = pollSubmission(); task != null; task = pollSubmission()) {
        queued.add(task);
      }
      recovery = submit(() -> {});
      queued.forEach(task -> EXTRA.execute(task::quietlyInvoke));
    }
  }
}
