package io.capstan.server.coordinator.eventual;

import io.capstan.error.CapstanException;
import io.capstan.server.eventual.quorum.InFlightRuns;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/**
 * A request that waits for its grant, and fails if its deadline comes first. Thread-safe.
 *
 * @param grant completes when the request may continue
 */
public record QueuedRequest<T>(
    CompletableFuture<T> grant, long deadlineNanos, Supplier<CapstanException> timeout)
    implements InFlightRuns.Run {
  @Override
  public boolean hasEnded() {
    return grant.isDone();
  }

  @Override
  public void sweep(long nowNanos) {
    if (deadlineNanos - nowNanos <= 0) {
      grant.completeExceptionally(timeout.get());
    }
  }
}
