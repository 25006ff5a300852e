package io.capstan.server.cluster.recovery.online;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.Semaphore;
import java.util.function.Supplier;

/** A short queue of blocking jobs, which refuses further ones when it is full. Thread-safe. */
final class BoundedJobs {
  private static final int JOBS_MAX = 8;

  private final Semaphore room = new Semaphore(JOBS_MAX);
  private final Executor thread;

  BoundedJobs(Executor thread) {
    this.thread = thread;
  }

  <T> CompletionStage<T> submit(Supplier<T> job) {
    if (!room.tryAcquire()) {
      throw CapstanException.of(
          Failure.OVERLOADED, "too many recoveries are waiting; try again when they have ended");
    }
    return CompletableFuture.supplyAsync(job, thread)
        .whenComplete((result, failure) -> room.release());
  }
}
