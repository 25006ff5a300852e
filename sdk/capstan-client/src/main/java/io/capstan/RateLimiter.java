package io.capstan;

import io.capstan.client.Value;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;

/**
 * A rate limiter shared by all processes. It is a token bucket stored as a single number, the time
 * at which the bucket is full again (the generic cell rate algorithm, ITU-T I.371). Requires a
 * STRONG keyspace, with or without history. Immutable.
 *
 * <p>It uses the callers' clocks. Clock skew grants extra permits once, as many as accrue during
 * the skew, and callers whose clocks are behind get fewer permits.
 */
public final class RateLimiter {
  private final AsyncKeyspace<?, ?> keyspace;
  private final Recipe recipe;
  private final InstantSource clock;
  private final int permitsMax;
  private final long permitNanos;

  RateLimiter(
      AsyncKeyspace<?, ?> keyspace,
      String name,
      int permits,
      Duration period,
      InstantSource clock) {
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
    AtomicBoolean acquired = new AtomicBoolean();
    Function<Optional<Value>, Optional<ReadModifyWrite.Change>> take =
        row -> {
          Optional<ReadModifyWrite.Change> change = taking(permits, row);
          acquired.set(change.isPresent());
          return change;
        };
    byte[] key = recipe.key().toByteArray();
    Call.await(
        recipe
            .caller()
            .read(
                "tryAcquire",
                recipe.name(),
                sender ->
                    Lease.forgetting(
                        new ReadModifyWrite(sender, key, take, Runnable::run, keyspace.deadline())
                            .run())));
    return acquired.get();
  }

  private Optional<ReadModifyWrite.Change> taking(int permits, Optional<Value> row) {
    long now = TimeUnit.MILLISECONDS.toNanos(clock.millis());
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
