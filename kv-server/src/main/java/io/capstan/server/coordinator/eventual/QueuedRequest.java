package io.capstan.server.coordinator.eventual;

import io.capstan.error.CapstanException;
import io.capstan.server.eventual.quorum.InFlightRuns;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/**
 * A request that waits for its turn, and fails if its deadline comes first. Thread-safe.
 *
 * @param turn completes when the request may continue
 */
public record QueuedRequest<T>(
    CompletableFuture<T> turn, long deadlineNanos, Supplier<CapstanException> timeout)
    implements InFlightRuns.Run {
  @Override
  public boolean hasEnded() {
    return turn.isDone();
  }

  @Override
  public void sweep(long nowNanos) {
    if (deadlineNanos - nowNanos <= 0) {
      turn.completeExceptionally(timeout.get());
    }
  }
}
