package io.capstan;

import io.capstan.client.Value;
import io.capstan.runtime.Ticker;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * A rate limiter shared by all processes. It is a token bucket stored as a single number, the time
 * at which the bucket is full again (the generic cell rate algorithm, ITU-T I.371). Requires a
 * STRONG keyspace, with or without history. Immutable.
 *
 * <p>It uses the cluster's clock, which each client measures, so the callers' clocks may differ.
 */
public final class RateLimiter {
  private final AsyncKeyspace<?, ?> keyspace;
  private final Recipe recipe;
  private final Supplier<CompletionStage<InstantSource>> clock;
  private final int permitsMax;
  private final long permitNanos;

  RateLimiter(
      AsyncKeyspace<?, ?> keyspace,
      String name,
      int permits,
      Duration period,
      Supplier<CompletionStage<InstantSource>> clock) {
    if (permits < 1 || period.toDays() > 366 || period.toNanos() < permits) {
      throw new IllegalArgumentException(
          "invalid rate of %d permits per %s: permits must be at least 1, and the period at most a year and at least 1 ns per permit"
              .formatted(permits, period));
    }
    this.keyspace = keyspace;
    this.recipe = new Recipe(keyspace.caller(), name, "rate");
    this.clock = clock;
    this.permitsMax = permits;
    this.permitNanos = period.toNanos() / permits;
  }

  /** Acquires one permit if it is available, and returns whether it did. */
  public boolean tryAcquire() {
    return tryAcquire(1);
  }

  /**
   * Acquires the given number of permits if all are available, and returns whether it did.
   *
   * @throws IllegalArgumentException if {@code permits} is less than 1 or exceeds the permits per
   *     period
   * @throws OutcomeUnknownException if the permits may or may not have been consumed
   */
  public boolean tryAcquire(int permits) {
    if (permits < 1 || permits > permitsMax) {
      throw new IllegalArgumentException(
          permits + " permits requested; the number must be from 1 to " + permitsMax);
    }
    Call.checkMayBlock();
    long endNanos = Ticker.system().nanos() + keyspace.deadline().toNanos();
    AtomicBoolean acquired = new AtomicBoolean();
    Call.await(
        recipe
            .caller()
            .read(
                "tryAcquire",
                recipe.name(),
                sender ->
                    clock
                        .get()
                        .thenCompose(time -> take(sender, permits, time, endNanos, acquired))));
    return acquired.get();
  }

  private CompletionStage<Optional<Value>> take(
      Caller sender, int permits, InstantSource time, long endNanos, AtomicBoolean acquired) {
    Function<Optional<Value>, Optional<ReadModifyWrite.Change>> take =
        row -> {
          Optional<ReadModifyWrite.Change> change = taking(permits, row, time.millis());
          acquired.set(change.isPresent());
          return change;
        };
    Duration left = Duration.ofNanos(endNanos - Ticker.system().nanos());
    byte[] key = recipe.key().toByteArray();
    return Lease.forgetIfUnknown(new ReadModifyWrite(sender, key, take, Runnable::run, left).run());
  }

  private Optional<ReadModifyWrite.Change> taking(
      int permits, Optional<Value> row, long nowMillis) {
    long now = TimeUnit.MILLISECONDS.toNanos(nowMillis);
    long fullAt =
        row.map(found -> keyspace.decoded(Codec.number(), found.bytes(), "a rate limiter"))
            .orElse(now);
    long after = Math.max(fullAt, now) + permits * permitNanos;
    return after - now > permitsMax * permitNanos
        ? Optional.empty()
        : Optional.of(
            new ReadModifyWrite.Change(Optional.of(Codec.number().encode(after)), Duration.ZERO));
  }
}
