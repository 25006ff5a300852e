package io.capstan.client;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.runtime.Futures;
import io.capstan.runtime.Threads;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ForkJoinWorkerThread;
import java.util.concurrent.Phaser;
import java.util.function.Supplier;

/** Blocks on asynchronous stages for the blocking API. */
final class Waiting {
  private Waiting() {}

  /** Blocks for a read. No timeout is needed, because every stage has its own deadline. */
  static <T> T onRead(Supplier<CompletionStage<T>> request) {
    return on(request, Failure.INTERRUPTED);
  }

  /** Blocks for a write. An interrupt does not cancel it, so the outcome is then unknown. */
  static <T> T onWrite(Supplier<CompletionStage<T>> request) {
    return on(request, Failure.OUTCOME_UNKNOWN);
  }

  /**
   * Blocks for a commit. Once it is sent, an interrupt is deferred so that the outcome is not lost.
   */
  static <T> T onCommit(Supplier<CompletionStage<T>> request) {
    if (Thread.currentThread().isInterrupted()) {
      throw interruptedBeforeCommit();
    }
    return onWrite(() -> {
      CompletableFuture<T> commit = request.get().toCompletableFuture();
      completionOf(commit).awaitAdvance(0);
      return commit;
    });
  }

  /**
   * Returns a phaser that leaves phase 0 when the future completes. A fork-join worker that waits
   * on the future itself runs other queued tasks, which would appear to be inside its transaction.
   * Unlike a latch, a phaser lets the pool start a spare worker.
   */
  private static Phaser completionOf(CompletableFuture<?> future) {
    Phaser done = new Phaser(1);
    Futures.onCompletion(future, (result, failure) -> done.arrive());
    return done;
  }

  static CapstanException interruptedBeforeCommit() {
    return CapstanException.of(
        Failure.INTERRUPTED, "interrupted before the commit; nothing was written");
  }

  static void requireMayBlock() {
    if (!Threads.mayBlock()) {
      throw new IllegalStateException(
          "a blocking call on client thread "
              + Thread.currentThread().getName()
              + " would deadlock; use the asynchronous keyspace on this thread");
    }
  }

  private static <T> T on(Supplier<CompletionStage<T>> request, Failure interrupted) {
    requireMayBlock(); // before anything is sent
    try {
      CompletableFuture<T> response = request.get().toCompletableFuture();
      if (Thread.currentThread() instanceof ForkJoinWorkerThread
          && Transactions.isRunningOnThisThread()
          && !response.isDone()) {
        completionOf(response).awaitAdvanceInterruptibly(0);
      }
      return response.get();
    } catch (ExecutionException e) {
      if (e.getCause() instanceof CapstanException failure) {
        throw failure;
      }
      throw new IllegalStateException("the client failed; this is a bug", e.getCause());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw CapstanException.of(
          interrupted, "interrupted while waiting; the request is still in flight");
    }
  }
}
