package io.capstan;

import static java.util.concurrent.TimeUnit.NANOSECONDS;

import io.capstan.client.Answer;
import io.capstan.client.Expected;
import io.capstan.client.Value;
import io.capstan.runtime.Ticker;
import java.time.Duration;
import java.util.Arrays;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BiFunction;
import java.util.function.Function;

/**
 * The condition that a row has a value. Nodes compare bytes, but a value can have several
 * encodings, such as the orders of a set. After a mismatch, the write is repeated with the stored
 * encoding if that represents the expected value.
 *
 * <p>Thread safety: use it for one attempt at a time.
 */
final class ValueCondition<V> {
  private final Codec<V> codec;
  private byte[] encoding;

  ValueCondition(Codec<V> codec, byte[] encoding) {
    this.codec = codec;
    this.encoding = encoding;
  }

  /**
   * Sends a conditional write, and repeats it within one deadline for as long as a condition adopts
   * another encoding.
   *
   * @param adopt returns whether an outcome made a condition {@linkplain #adopt change}
   */
  static <T> CompletionStage<T> write(
      Caller caller,
      Duration deadline,
      Function<io.capstan.client.AsyncKeyspace, CompletionStage<Answer<T>>> attempt,
      BiFunction<Caller, T, CompletionStage<Boolean>> adopt) {
    long end = Ticker.system().nanos() + deadline.toNanos();
    return attempt
        .apply(caller.keyspace())
        .thenApply(caller::answered)
        .thenComposeAsync(
            outcome ->
                adopt
                    .apply(until(caller, end), outcome)
                    .thenCompose(
                        changed ->
                            changed && end - Ticker.system().nanos() > 0
                                ? write(until(caller, end), timeUntil(end), attempt, adopt)
                                : CompletableFuture.completedStage(outcome)),
            caller.callbacks());
  }

  private static Caller until(Caller caller, long endNanos) {
    return caller.with(caller.keyspace().options().withDeadline(timeUntil(endNanos)));
  }

  private static Duration timeUntil(long endNanos) {
    return Duration.ofMillis(Math.max(1, NANOSECONDS.toMillis(endNanos - Ticker.system().nanos())));
  }

  Expected expected() {
    return Expected.value(encoding);
  }

  /** Adopts the row's bytes and returns true if they are another encoding of the expected value. */
  boolean adopt(Value row) {
    if (Arrays.equals(row.bytes(), encoding) || !isExpected(row.bytes())) {
      return false;
    }
    encoding = row.bytes();
    return true;
  }

  private boolean isExpected(byte[] stored) {
    try {
      return codec.isSameValue(codec.decode(stored), codec.decode(encoding));
    } catch (RuntimeException undecodable) {
      return false;
    }
  }
}
