package io.capstan.client.bench;

import io.capstan.client.AsyncKeyspace;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.DoubleToIntFunction;
import org.jspecify.annotations.Nullable;

/**
 * A mix of puts and gets. Every random choice is a hash of the operation's number, so runs are
 * reproducible and threads do not contend on generator state. Thread-safe.
 */
public final class Workload {
  private static final long GOLDEN_GAMMA = 0x9e3779b97f4a7c15L;
  private static final byte[] FIRST_KEY = "bench:0000000000".getBytes(StandardCharsets.US_ASCII);

  /** Values start at this many offsets in a random text, so that rows do not compress too well. */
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

  /** Creates a workload with uniformly distributed keys and a fixed value size. */
  public Workload(AsyncKeyspace rows, int keys, int putPercent, int valueBytes) {
    this(rows, keys, Distribution.UNIFORM, putPercent, valueBytes, valueBytes);
  }

  /**
   * Creates a workload with value sizes from {@code valueBytesMin} to {@code valueBytesMax},
   * inclusive.
   *
   * @param keys the number of keys
   * @param putPercent the percentage of operations that are puts; the rest are gets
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
      letters[i] = (byte) ('a' + boundedInt(26, mix(i)));
    }
  }

  /** Starts the next operation. */
  public CompletionStage<?> next() {
    long random = mix(number.incrementAndGet());
    byte[] key = key(choice.applyAsInt((random >>> 11) * 0x1p-53));
    long other = mix(random);
    return boundedInt(100, other) < putPercent ? rows.put(key, value(mix(other))) : rows.get(key);
  }

  /** Starts a put of the next unwritten key, or returns null if all keys have been started. */
  public @Nullable CompletionStage<?> fillNext() {
    long next = filled.getAndIncrement();
    return next < keys ? rows.put(key((int) next), value(mix(next))) : null;
  }

  /** Returns the number of puts that {@link #fillNext} has started. */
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
    int start = boundedInt(VALUE_STARTS, random);
    int length = valueBytesMin + boundedInt(valueBytesMax - valueBytesMin + 1, mix(random));
    return Arrays.copyOfRange(letters, start, start + length);
  }

  private static int boundedInt(int bound, long random) {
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
