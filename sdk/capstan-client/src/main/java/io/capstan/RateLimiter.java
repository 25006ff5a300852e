package io.capstan;

import com.google.protobuf.ByteString;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;

/**
 * A rate limiter shared by all processes. It is a token bucket stored as a single number, the time
 * at which the bucket is full again (the generic cell rate algorithm, ITU-T I.371). Requires a
 * STRONG keyspace, with or without history. Immutable.
 *
 * <p>It uses the cluster's clock, which each client measures, so the callers' clocks may differ.
 * The concurrent calls of one client share their requests, even through different instances.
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
    CallDeadline deadline = CallDeadline.after(keyspace.deadline());
    return recipe
        .caller()
        .blocking()
        .read(
            "tryAcquire",
            recipe.name(),
            sender -> clock.get().thenCompose(time -> take(sender, permits, time, deadline)))
        .await();
  }

  private CompletionStage<Boolean> take(
      Caller sender, int permits, InstantSource time, CallDeadline deadline) {
    AtomicBoolean acquired = new AtomicBoolean();
    ReadModifyWrite.Modifier take =
        row -> {
          Optional<RowChange> change = taking(permits, row, time.millis());
          acquired.set(change.isPresent());
          return change;
        };
    byte[] key = recipe.key().toByteArray();
    return new ReadModifyWrite(sender, key, deadline, ReadModifyWrite.Kind.RECIPE, take)
        .run()
        .thenApply(before -> acquired.get());
  }

  private Optional<RowChange> taking(int permits, Optional<ByteString> row, long nowMillis) {
    long now = TimeUnit.MILLISECONDS.toNanos(nowMillis);
    long fullAt =
        row.map(found -> keyspace.decoded(Codec.number(), found.toByteArray(), "a rate limiter"))
            .orElse(now);
    long after = Math.max(fullAt, now) + permits * permitNanos;
    return after - now > permitsMax * permitNanos
        ? Optional.empty()
        : Optional.of(
            RowChange.put(ByteString.copyFrom(Codec.number().encode(after)), Duration.ZERO));
  }
}
