package io.capstan.client.routing;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.error.GrpcErrors;
import io.capstan.runtime.Ticker;
import io.capstan.runtime.Timers;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicReference;

/** Fetches the current cluster view, retrying until a node responds. Thread-safe. */
public final class FreshViews {
  private final ClusterViews views;
  private final Executor delayed;
  private final Ticker ticker;
  private final Timers timeouts;

  public FreshViews(ClusterViews views, Executor delayed, Ticker ticker, Timers timeouts) {
    this.views = views;
    this.delayed = delayed;
    this.ticker = ticker;
    this.timeouts = timeouts;
  }

  public Ticker ticker() {
    return ticker;
  }

  public Timers timeouts() {
    return timeouts;
  }

  /** Fetches a view. After {@code limit}, fails with the error of the last round. */
  public CompletableFuture<ClusterView> within(Duration limit) {
    AtomicReference<CapstanException> last =
        new AtomicReference<>(
            CapstanException.of(
                Failure.UNAVAILABLE,
                "no node returned the cluster view within " + limit.toMillis() + " ms"));
    return timeouts
        .failAfter(limit, retryUntil(ticker.nanos() + limit.toNanos(), last))
        .exceptionallyCompose(failure ->
            CompletableFuture.failedFuture(
                failure instanceof TimeoutException ? last.get() : GrpcErrors.fromStatus(failure)));
  }

  private CompletableFuture<ClusterView> retryUntil(
      long endNanos, AtomicReference<CapstanException> last) {
    return views
        .refresh()
        .exceptionallyCompose(failure -> {
          CapstanException cause = GrpcErrors.fromStatus(failure);
          last.set(cause);
          return cause.failure().retryable() && endNanos - ticker.nanos() > 0
              ? CompletableFuture.completedFuture(last)
                  .thenComposeAsync(again -> retryUntil(endNanos, again), delayed)
              : CompletableFuture.failedFuture(cause);
        });
  }
}
