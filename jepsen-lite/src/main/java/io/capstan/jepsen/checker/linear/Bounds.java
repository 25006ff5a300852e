package io.capstan.jepsen.checker.linear;

import io.capstan.runtime.Ticker;
import java.time.Duration;
import java.util.OptionalLong;

/**
 * The resource limits of an analysis.
 *
 * @param stepsMax the maximum number of search steps per key
 * @param memoryWordsMax the maximum size in 8-byte words of the configuration table, and separately
 *     of the states, for one key at a time; the table needs up to twice as much while it grows
 * @param ticker the time source
 * @param time the time limit for all keys together
 * @param endNanos a ticker deadline shared by several analyses, or empty if each has its own time
 *     limit
 */
public record Bounds(
    long stepsMax, int memoryWordsMax, Ticker ticker, Duration time, OptionalLong endNanos) {
  private static final long STEPS = 1_000_000_000L;
  private static final int WORDS = 1 << 26;

  /** Heap bytes budgeted per word: the table, its copy during growth, the states and headroom. */
  private static final int HEAP_BYTES_PER_WORD = 40;

  public Bounds {
    if (stepsMax < 1 || memoryWordsMax < 1 || time.isNegative()) {
      throw new IllegalArgumentException(
          "bounds of %d steps, %d words and %s; steps and words must be positive, and the time must not be negative"
              .formatted(stepsMax, memoryWordsMax, time));
    }
  }

  public Bounds(long stepsMax, int memoryWordsMax, Ticker ticker, Duration time) {
    this(stepsMax, memoryWordsMax, ticker, time, OptionalLong.empty());
  }

  /** Returns the default limits: one billion steps, 512 MiB per table and one minute. */
  public static Bounds defaults(Ticker ticker) {
    return new Bounds(STEPS, WORDS, ticker, Duration.ofMinutes(1));
  }

  /** Returns a copy with at most the given number of steps per key. */
  public Bounds withStepLimit(long steps) {
    return new Bounds(Math.min(stepsMax, steps), memoryWordsMax, ticker, time, endNanos);
  }

  /** Returns a copy with one of {@code parts} equal shares of the time limit. */
  public Bounds timeShare(int parts) {
    return new Bounds(stepsMax, memoryWordsMax, ticker, time.dividedBy(parts), endNanos);
  }

  /** Returns a copy whose time limit starts now and is shared by all analyses that use it. */
  public Bounds withSharedDeadline() {
    return new Bounds(stepsMax, memoryWordsMax, ticker, time, OptionalLong.of(analysisEndNanos()));
  }

  /** Returns the ticker deadline for an analysis that starts now. */
  long analysisEndNanos() {
    long own = ticker.nanos() + time.toNanos();
    return endNanos.isPresent() && endNanos.getAsLong() - own < 0 ? endNanos.getAsLong() : own;
  }

  /** Returns the default limits with another time limit, scaled down to fit the given heap. */
  public static Bounds within(long heapBytes, Duration time, Ticker ticker) {
    long words = Math.max(1, Math.min(WORDS, heapBytes / HEAP_BYTES_PER_WORD));
    return new Bounds(STEPS, (int) words, ticker, time);
  }
}
