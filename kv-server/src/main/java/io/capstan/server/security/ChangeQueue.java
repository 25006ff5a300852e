package io.capstan.server.security;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;

/** A bounded queue that runs asynchronous changes one at a time, in order. Thread-safe. */
final class ChangeQueue {
  static final int PENDING_MAX = 64;

  private final Semaphore slots = new Semaphore(PENDING_MAX);
  private final AtomicReference<CompletableFuture<Void>> last =
      new AtomicReference<>(CompletableFuture.completedFuture(null));

  /**
   * Starts a change once all earlier ones have ended. Fails with OVERLOADED if the queue is full.
   */
  <T> CompletionStage<T> submit(Supplier<CompletionStage<T>> change) {
    if (!slots.tryAcquire()) {
      return CompletableFuture.failedFuture(
          CapstanException.of(
              Failure.OVERLOADED,
              "%d user changes and keyspace drops are pending, which is the limit; try again"
                  .formatted(PENDING_MAX)));
    }
    CompletableFuture<Void> ended = new CompletableFuture<>();
    return Objects.requireNonNull(last.getAndSet(ended))
        .thenCompose(earlier -> change.get())
        .whenComplete((result, failure) -> {
          slots.release();
          ended.complete(null);
        })
        .minimalCompletionStage(); // canceling the result must not skip the release
  }
}
