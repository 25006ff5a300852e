package io.capstan.client;

import io.capstan.client.ClockSurvey.NodeClock;
import io.capstan.runtime.Ticker;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A client's estimate of the cluster's wall clock, by which rows expire. It is measured on first
 * use, and advances with the monotonic clock. Thread-safe.
 */
final class ClusterTime {
  private static final long REFRESH_NANOS = Duration.ofMinutes(1).toNanos();
  private static final long AGE_MAX_NANOS = Duration.ofMinutes(10).toNanos();

  /** A larger jump of the wall clock may mean a suspension, which the monotonic clock misses. */
  private static final long JUMP_MAX_MILLIS = 250;

  private final Supplier<List<NodeClock>> nodes;
  private final InstantSource wall;
  private final Ticker ticker;
  private final Executor delayed;
  private final AtomicReference<@Nullable CompletableFuture<InstantSource>> inFlight =
      new AtomicReference<>();
  private volatile @Nullable Estimate latest;

  /** A reading of both local clocks, and how far the cluster was ahead of the wall clock. */
  private record Estimate(Ticker ticker, long nanos, Instant wall, long offsetMillis)
      implements InstantSource {
    long ageNanos() {
      return ticker.nanos() - nanos;
    }

    @Override
    public Instant instant() {
      return wall.plusNanos(ageNanos()).plusMillis(offsetMillis);
    }
  }

  ClusterTime(
      Supplier<List<NodeClock>> nodes, InstantSource wall, Ticker ticker, Executor delayed) {
    this.nodes = nodes;
    this.wall = wall;
    this.ticker = ticker;
    this.delayed = delayed;
  }

  /**
   * Returns the clock, or fails with UNAVAILABLE if it is unknown at the ticker's {@code endNanos}.
   */
  CompletableFuture<InstantSource> clock(long endNanos) {
    Estimate known = latest;
    if (known == null || !isUsable(known)) {
      return measureUntil(endNanos)
          .orTimeout(endNanos - ticker.nanos(), TimeUnit.NANOSECONDS)
          .exceptionallyCompose(
              failure -> CompletableFuture.failedFuture(ClockSurvey.unanswered()));
    }
    if (known.ageNanos() > REFRESH_NANOS) {
      var unused = measure(); // after a failure, the next use tries again
    }
    return CompletableFuture.completedFuture(known);
  }

  private boolean isUsable(Estimate known) {
    long jump = wall.millis() + known.offsetMillis - known.millis();
    return known.ageNanos() < AGE_MAX_NANOS && Math.abs(jump) <= JUMP_MAX_MILLIS;
  }

  private CompletableFuture<InstantSource> measureUntil(long endNanos) {
    return measure()
        .exceptionallyComposeAsync(
            failure ->
                endNanos - ticker.nanos() > 0
                    ? measureUntil(endNanos)
                    : CompletableFuture.failedFuture(failure),
            delayed);
  }

  /** Starts a survey, or joins the one in flight. */
  private CompletableFuture<InstantSource> measure() {
    CompletableFuture<InstantSource> started = new CompletableFuture<>();
    CompletableFuture<InstantSource> running = inFlight.compareAndExchange(null, started);
    if (running != null) {
      return running;
    }
    Estimate local = new Estimate(ticker, ticker.nanos(), wall.instant(), 0);
    var unused =
        ClockSurvey.offset(nodes.get(), local::millis)
            .whenComplete(
                (offset, failure) -> {
                  inFlight.set(null);
                  if (failure != null) {
                    started.completeExceptionally(failure);
                    return;
                  }
                  Estimate measured = new Estimate(ticker, local.nanos, local.wall, offset);
                  latest = measured;
                  started.complete(measured);
                });
    return started;
  }
}
