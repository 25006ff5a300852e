package io.capstan.client;

import io.capstan.client.ClockSurvey.NodeClock;
import io.capstan.client.retry.StampLag;
import io.capstan.runtime.Futures;
import io.capstan.runtime.Ticker;
import io.capstan.runtime.Timers;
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
final class ClusterTime implements StampLag {
  private static final long REFRESH_NANOS = Duration.ofMinutes(1).toNanos();
  private static final long AGE_MAX_NANOS = Duration.ofMinutes(10).toNanos();

  /** A larger jump of the wall clock may mean a suspension, which the monotonic clock misses. */
  private static final long JUMP_MAX_MILLIS = 250;

  private final Supplier<List<NodeClock>> nodes;
  private final InstantSource wall;
  private final Ticker ticker;
  private final Timers timeouts;
  private final Executor delayed;
  private final AtomicReference<@Nullable CompletableFuture<Estimate>> inFlight =
      new AtomicReference<>();
  private volatile @Nullable Estimate latest;

  /**
   * A reading of both local clocks, and how far the cluster was ahead of the wall clock.
   *
   * @param reported false if no node reported its time, so that this is the local clock
   */
  record Estimate(Ticker ticker, long nanos, Instant wall, long offsetMillis, boolean reported)
      implements InstantSource {
    long ageNanos() {
      return ticker.nanos() - nanos;
    }

    @Override
    public long millis() {
      return wall.getEpochSecond() * 1000
          + TimeUnit.NANOSECONDS.toMillis(wall.getNano() + ageNanos())
          + offsetMillis;
    }

    @Override
    public Instant instant() {
      return wall.plusNanos(ageNanos()).plusMillis(offsetMillis);
    }
  }

  ClusterTime(
      Supplier<List<NodeClock>> nodes,
      InstantSource wall,
      Ticker ticker,
      Timers timeouts,
      Executor delayed) {
    this.nodes = nodes;
    this.wall = wall;
    this.ticker = ticker;
    this.timeouts = timeouts;
    this.delayed = delayed;
  }

  /**
   * Returns the clock, or fails with UNAVAILABLE if it is unknown at the ticker's {@code endNanos}.
   */
  CompletableFuture<Estimate> clock(long endNanos) {
    Estimate known = usable();
    if (known == null) {
      CompletableFuture<Estimate> measured = measureUntil(endNanos);
      return timeouts
          .failAfter(Duration.ofNanos(endNanos - ticker.nanos()), measured)
          .exceptionallyCompose(
              failure -> CompletableFuture.failedFuture(ClockSurvey.unanswered()));
    }
    return CompletableFuture.completedFuture(known);
  }

  /** Returns the clock, or starts a measurement and returns null if it is unknown. */
  @Nullable Estimate knownOrMeasure() {
    Estimate known = usable();
    if (known == null) {
      Futures.ignoreFailure(measure());
    }
    return known;
  }

  @Override
  public boolean isKnown() {
    return usable() != null;
  }

  @Override
  public long lagMillis(long stampMillis) {
    Estimate known = latest;
    // A stamp can be ahead of the local clock, because it follows those that its session has seen.
    return known == null || known.offsetMillis <= 0 ? 0 : Math.max(0, known.millis() - stampMillis);
  }

  /** Returns the latest estimate unless it is outdated, and refreshes it in the background. */
  private @Nullable Estimate usable() {
    Estimate known = latest;
    if (known == null || !isUsable(known)) {
      return null;
    }
    if (known.ageNanos() > REFRESH_NANOS) {
      Futures.ignoreFailure(measure()); // after a failure, the next use tries again
    }
    return known;
  }

  private boolean isUsable(Estimate known) {
    long jump = wall.millis() + known.offsetMillis - known.millis();
    return known.ageNanos() < AGE_MAX_NANOS && Math.abs(jump) <= JUMP_MAX_MILLIS;
  }

  private CompletableFuture<Estimate> measureUntil(long endNanos) {
    return measure()
        .exceptionallyComposeAsync(
            failure ->
                endNanos - ticker.nanos() > 0
                    ? measureUntil(endNanos)
                    : CompletableFuture.failedFuture(failure),
            delayed);
  }

  @Override
  public CompletableFuture<Estimate> measure() {
    CompletableFuture<Estimate> started = new CompletableFuture<>();
    CompletableFuture<Estimate> running = inFlight.compareAndExchange(null, started);
    if (running != null) {
      return running;
    }
    Estimate local = new Estimate(ticker, ticker.nanos(), wall.instant(), 0, false);
    Futures.onCompletion(
        ClockSurvey.offset(nodes.get(), local::millis),
        (offset, failure) -> {
          inFlight.set(null);
          if (failure != null) {
            started.completeExceptionally(failure);
            return;
          }
          Estimate measured =
              new Estimate(ticker, local.nanos, local.wall, offset.orElse(0), offset.isPresent());
          latest = measured;
          started.complete(measured);
        });
    return started;
  }
}
