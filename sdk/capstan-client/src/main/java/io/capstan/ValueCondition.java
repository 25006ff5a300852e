package io.capstan;

import io.capstan.client.Answer;
import io.capstan.client.Expected;
import io.capstan.client.Value;
import io.capstan.client.contention.AttemptBudget;
import io.capstan.internal.sdk.request.CallDeadline;
import io.capstan.runtime.Timers;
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
    return new Loop<>(caller, CallDeadline.after(deadline), new AttemptBudget(), attempt, adopt)
        .send(0);
  }

  private record Loop<T>(
      Caller caller,
      CallDeadline deadline,
      AttemptBudget budget,
      Function<io.capstan.client.AsyncKeyspace, CompletionStage<Answer<T>>> attempt,
      BiFunction<Caller, T, CompletionStage<Boolean>> adopt) {
    CompletionStage<T> send(int retries) {
      long left = deadline.leftNanos();
      if (retries > 0 && deadline.spareNanos(budget) <= 0) {
        throw deadline.exceeded(
            "the row had another encoding of the expected value at every attempt");
      }
      return attempt
          .apply((retries == 0 ? caller : caller.within(deadline)).keyspace())
          .thenApply(caller::answered)
          .thenComposeAsync(
              outcome ->
                  adopt
                      .apply(caller.within(deadline), outcome)
                      .thenCompose(changed ->
                          changed
                              ? retry(retries, left - deadline.leftNanos())
                              : CompletableFuture.completedStage(outcome)),
              caller.callbacks());
    }

    private CompletionStage<T> retry(int retries, long attemptNanos) {
      budget.record(attemptNanos);
      if (retries == 0) {
        return send(1); // the first mismatch does not imply another writer
      }
      long delay =
          caller
              .sharing()
              .queues()
              .backoff()
              .rowDelayNanos(retries, attemptNanos, deadline.spareNanos(budget));
      return Timers.pooled().delay(Duration.ofNanos(delay)).thenCompose(due -> send(retries + 1));
    }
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
    return isSame(codec, stored, encoding) || isOutdatedEncoding(stored);
  }

  /** Recognizes the expected value in an encoding that lost a part of it, such as a time zone. */
  private boolean isOutdatedEncoding(byte[] stored) {
    try {
      return Arrays.equals(stored, codec.forKeys().encode(codec.decode(encoding)))
          && !Arrays.equals(stored, codec.encode(codec.decode(stored)));
    } catch (RuntimeException undecodable) {
      return false;
    }
  }

  /** Returns true if both encodings can be decoded, and have the same value. */
  static <V> boolean isSame(Codec<V> codec, byte[] first, byte[] second) {
    try {
      return codec.isSameValue(codec.decode(first), codec.decode(second));
    } catch (RuntimeException undecodable) {
      return false;
    }
  }
}
