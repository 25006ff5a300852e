package io.capstan.server.eventual.replica;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.server.scheduling.DiskStalls;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.ScheduledExecutorService;

/**
 * The threads, limits and failure state that the parts of a {@link ReplicaWriter} share.
 *
 * @param replies completes callers' futures
 */
record WriterRuntime(
    ScheduledExecutorService threads,
    Executor replies,
    WriterLock lock,
    WriterBudget budget,
    WriterHealth health,
    DiskStalls stalls) {

  static CapstanException stopped() {
    return CapstanException.of(Failure.UNAVAILABLE, "this node is shutting down");
  }

  /** Schedules a task that runs while no batch is written or synced. */
  CompletionStage<Void> exclusively(Runnable task) {
    CompletableFuture<Void> done = new CompletableFuture<>();
    return lock.exclusively(() -> run(task, done))
        ? done
        : CompletableFuture.failedFuture(stopped());
  }

  /** Runs a task on this thread, and reports its outcome through {@link #replies}. */
  void run(Runnable task, CompletableFuture<Void> done) {
    try {
      task.run();
      replies.execute(() -> done.complete(null));
    } catch (RuntimeException | LinkageError e) {
      replies.execute(() -> done.completeExceptionally(e));
    }
  }

  /** Throws REPLICA_FAILED if the store must be reopened before it is written. */
  void requireHealthy() {
    Throwable cause = health.failure();
    if (cause != null) {
      throw WriterHealth.refusal(cause);
    }
  }
}
