package io.capstan.server.eventual.quorum;

import static java.util.Objects.requireNonNull;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/**
 * The future of a read, which is dropped on completion. A replica that does not respond keeps the
 * read reachable, and must not keep its rows on the heap. Thread-safe.
 */
final class ReadOutcome<T> {
  private volatile @Nullable CompletableFuture<T> future = new CompletableFuture<>();

  /** Returns the future. Must be called before the read starts. */
  CompletionStage<T> stage() {
    return requireNonNull(future);
  }

  boolean isDone() {
    return future == null;
  }

  void complete(T value) {
    CompletableFuture<T> pending = future;
    future = null;
    if (pending != null) {
      pending.complete(value);
    }
  }

  void completeExceptionally(Throwable failure) {
    CompletableFuture<T> pending = future;
    future = null;
    if (pending != null) {
      pending.completeExceptionally(failure);
    }
  }
}
