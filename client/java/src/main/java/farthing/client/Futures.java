package farthing.client;

import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.function.Supplier;

/** Converts between exceptions and failed futures. */
final class Futures {
  private Futures() {}

  /** Reports invalid input through the future, like every other failure. */
  static <T> CompletableFuture<T> checked(Supplier<CompletableFuture<T>> call) {
    try {
      return call.get();
    } catch (FarthingException error) {
      return CompletableFuture.failedFuture(error);
    }
  }

  static RuntimeException unwrap(Throwable error) {
    Throwable cause = error instanceof CompletionException ? error.getCause() : error;
    return cause instanceof RuntimeException unchecked ? unchecked : new CompletionException(cause);
  }

  /** Waits despite an interrupt, and throws the failure itself. */
  static <T> T join(CompletableFuture<T> future) {
    try {
      return future.join();
    } catch (CompletionException error) {
      throw unwrap(error);
    }
  }

  /** Unlike {@code join}, this ends when the thread is interrupted. */
  static <T> T await(CompletableFuture<T> future) {
    try {
      return future.get();
    } catch (ExecutionException error) {
      throw unwrap(error.getCause());
    } catch (InterruptedException error) {
      Thread.currentThread().interrupt();
      throw new CancellationException("the thread was interrupted");
    }
  }
}
