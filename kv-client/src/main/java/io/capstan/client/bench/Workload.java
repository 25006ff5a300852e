package io.capstan.client.bench;

import io.capstan.client.AsyncKeyspace;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.DoubleToIntFunction;
import org.jspecify.annotations.Nullable;

/**
 * Puts and gets. Each choice is a hash of the operation's number: the same run after run, and
 * without state that threads would fight over.
 *
 * <p>Thread safety: safe for use by several threads.
 */
public final class Workload {
  private static final long GOLDEN_GAMMA = 0x9e3779b97f4a7c15L;
  private static final byte[] FIRST_KEY = "bench:0000000000".getBytes(StandardCharsets.US_ASCII);

  /** A value begins at any of so many places in a text, so that rows compress as little as data. */
  private static final int VALUE_STARTS = 1 << 20;

  private final AsyncKeyspace rows;
  private final int keys;
  private final int putPercent;
  private final DoubleToIntFunction choice;
  private final int valueBytesMin;
  private final int valueBytesMax;
  private final byte[] letters;
  private final AtomicLong number = new AtomicLong();
  private final AtomicLong filled = new AtomicLong();

  /** Uniformly chosen keys, and values of one length. */
  public Workload(AsyncKeyspace rows, int keys, int putPercent, int valueBytes) {
    this(rows, keys, Distribution.UNIFORM, putPercent, valueBytes, valueBytes);
  }

  /**
   * Values have any length between two, both included.
   *
   * @param keys number of keys
   * @param putPercent how many of a hundred operations are puts; the others are gets
   */
  public Workload(
      AsyncKeyspace rows,
      int keys,
      Distribution distribution,
      int putPercent,
      int valueBytesMin,
      int valueBytesMax) {
    this.rows = rows;
    this.keys = keys;
    this.choice = distribution.over(keys);
    this.putPercent = putPercent;
    this.valueBytesMin = valueBytesMin;
    this.valueBytesMax = valueBytesMax;
    this.letters = new byte[VALUE_STARTS + valueBytesMax];
    for (int i = 0; i < letters.length; i++) {
      letters[i] = (byte) ('a' + below(26, mix(i)));
    }
  }

  /** Starts the next operation. */
  public CompletionStage<?> next() {
    long random = mix(number.incrementAndGet());
    byte[] key = key(choice.applyAsInt((random >>> 11) * 0x1p-53));
    long other = mix(random);
    return below(100, other) < putPercent ? rows.put(key, value(mix(other))) : rows.get(key);
  }

  /** Starts the put of the next key that was not written yet; null after the last. */
  public @Nullable CompletionStage<?> fillNext() {
    long next = filled.getAndIncrement();
    return next < keys ? rows.put(key((int) next), value(mix(next))) : null;
  }

  /** How many of the keys {@link #fillNext} has begun to write. */
  public long filled() {
    return Math.min(keys, filled.get());
  }

  private static byte[] key(int number) {
    byte[] key = FIRST_KEY.clone();
    for (int at = key.length - 1, rest = number; rest > 0; at--, rest /= 10) {
      key[at] = (byte) ('0' + rest % 10);
    }
    return key;
  }

  private byte[] value(long random) {
    int start = below(VALUE_STARTS, random);
    int length = valueBytesMin + below(valueBytesMax - valueBytesMin + 1, mix(random));
    return Arrays.copyOfRange(letters, start, start + length);
  }

  private static int below(int bound, long random) {
    return (int) (((random >>> 32) * bound) >>> 32);
  }

  /** SplitMix64's output function. */
  private static long mix(long number) {
    long z = number * GOLDEN_GAMMA;
    z = (z ^ (z >>> 30)) * 0xbf58476d1ce4e5b9L;
    z = (z ^ (z >>> 27)) * 0x94d049bb133111ebL;
    return z ^ (z >>> 31);
  }
}
