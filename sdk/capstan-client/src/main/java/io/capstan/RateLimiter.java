package io.capstan;

import com.google.protobuf.ByteString;
import io.capstan.internal.sdk.combine.ReadModifyWrite;
import io.capstan.internal.sdk.combine.RowChange;
import io.capstan.internal.sdk.recipe.TokenBuckets;
import io.capstan.internal.sdk.request.CallDeadline;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A token bucket that all processes share, stored in one row of a STRONG keyspace. Immutable.
 *
 * <p>A changed rate takes effect at once: the permits in use count against the new limit, and
 * return at the new rate. If processes use different rates at the same time, as in a rolling
 * deployment, each counts the permits of all against its own rate.
 *
 * <p>It uses the cluster's clock, which each client measures, so the callers' clocks may differ.
 * The concurrent calls of one client share their requests, even through different instances.
 */
public final class RateLimiter {
  private static final Codec<TokenBuckets> BUCKETS =
      Codec.of(
          state -> Codec.utf8().encode(state.text()),
          bytes -> TokenBuckets.parse(Codec.utf8().decode(bytes)));

  private final AsyncKeyspace<?, ?> keyspace;
  private final Recipe recipe;
  private final Supplier<CompletionStage<InstantSource>> clock;
  private final TokenBuckets.Rate rate;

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
    this.rate = new TokenBuckets.Rate(permits, period.toNanos() / permits);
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
    return acquireOrRetryAfter(permits).isEmpty();
  }

  /**
   * Like {@link #tryAcquire(int)}, but a refusal gives the time to wait, for example for the HTTP
   * header {@code Retry-After}. Nothing is reserved, so other callers may take the permits first.
   *
   * @return empty if the permits were acquired, or else the time until they are available, which is
   *     at least a millisecond
   */
  public Optional<Duration> acquireOrRetryAfter(int permits) {
    if (permits < 1 || permits > rate.permits()) {
      throw new IllegalArgumentException(
          permits + " permits requested; the number must be from 1 to " + rate.permits());
    }
    CallDeadline deadline = CallDeadline.after(keyspace.deadline());
    return recipe
        .caller()
        .blocking()
        .read(
            "tryAcquire",
            recipe.name(),
            sender ->
                clock
                    .get()
                    .thenCompose(time -> new Acquisition(sender, permits, time, deadline).run()))
        .await();
  }

  /** One call. Its steps run one after another. */
  private final class Acquisition implements ReadModifyWrite.Modifier {
    private final Caller sender;
    private final int permits;
    private final InstantSource time;
    private final CallDeadline deadline;
    private volatile @Nullable CompletableFuture<Optional<byte[]>> oldRow;
    private volatile long waitNanos;

    Acquisition(Caller sender, int permits, InstantSource time, CallDeadline deadline) {
      this.sender = sender;
      this.permits = permits;
      this.time = time;
      this.deadline = deadline;
    }

    CompletionStage<Optional<Duration>> run() {
      byte[] key = recipe.key("/buckets").toByteArray();
      return new ReadModifyWrite(sender, key, deadline, ReadModifyWrite.Kind.RECIPE, this)
          .run()
          .thenApply(before ->
              waitNanos == 0
                  ? Optional.empty()
                  : Optional.of(Duration.ofMillis((waitNanos + 999_999) / 1_000_000)));
    }

    /** Reads the row of releases up to 4, if the limiter has no newer one. */
    @Override
    public CompletableFuture<?> prepare(Optional<ByteString> row) {
      if (row.isPresent()) {
        return CompletableFuture.allOf();
      }
      if (oldRow == null) {
        var options = sender.keyspace().options().withLevel(io.capstan.client.Level.STRONG);
        oldRow =
            sender
                .keyspace()
                .with(options.withDeadline(deadline.left()))
                .get(recipe.key().toByteArray())
                .thenApply(answer -> answer.value().map(io.capstan.client.Value::bytes))
                .toCompletableFuture();
      }
      return oldRow;
    }

    @Override
    public Optional<RowChange> apply(Optional<ByteString> row) {
      long now = TimeUnit.MILLISECONDS.toNanos(time.millis());
      TokenBuckets buckets =
          row.map(found -> decoded(BUCKETS, found.toByteArray())).orElseGet(() -> initial(now));
      waitNanos = buckets.waitNanos(rate, permits, now);
      if (waitNanos > 0 && row.isPresent()) {
        return Optional.empty();
      }
      TokenBuckets after = waitNanos > 0 ? buckets : buckets.take(rate, permits, now);
      byte[] value = BUCKETS.encode(after);
      return Optional.of(RowChange.put(ByteString.copyFrom(value), Duration.ZERO));
    }

    private TokenBuckets initial(long now) {
      Optional<byte[]> old = Objects.requireNonNull(oldRow).join();
      return TokenBuckets.initial(
          rate, old.map(bytes -> decoded(Codec.number(), bytes)).orElse(now), now);
    }

    private <T> T decoded(Codec<T> codec, byte[] row) {
      return keyspace.decoded(codec, row, "the row of the rate limiter " + recipe.name());
    }
  }
}
