package io.capstan.version;

/**
 * A timestamp of a hybrid logical clock (Kulkarni et al., <em>Logical Physical Clocks</em>, 2014).
 * It follows the wall clock when that advances, and increments a counter otherwise.
 *
 * <p>Both parts are packed into a long, so that a signed comparison orders timestamps: 48 bits of
 * milliseconds since the Unix epoch, whose top bit is 0, followed by a 16-bit counter. A counter
 * overflow carries into the milliseconds, which preserves the order.
 *
 * @param value the packed, non-negative timestamp
 */
public record HybridTime(long value) implements Comparable<HybridTime> {
  /** A timestamp that precedes every clock reading. */
  public static final HybridTime ZERO = new HybridTime(0);

  private static final int COUNTER_BITS = 16;
  private static final long MILLIS_MAX = Long.MAX_VALUE >>> COUNTER_BITS;
  private static final long COUNTER_MASK = (1L << COUNTER_BITS) - 1;

  public HybridTime {
    if (value < 0) {
      throw new IllegalArgumentException("hybrid time " + value + " is negative");
    }
  }

  /** Returns the first timestamp of a millisecond. */
  public static HybridTime ofMillis(long millis) {
    if (millis < 0 || millis > MILLIS_MAX) {
      throw new IllegalArgumentException(
          "wall time of " + millis + " ms is not 0 to " + MILLIS_MAX + "; set the clock");
    }
    return new HybridTime(millis << COUNTER_BITS);
  }

  /** Returns the wall-clock part, in milliseconds since the Unix epoch. */
  public long millis() {
    return value >>> COUNTER_BITS;
  }

  /** Returns the logical counter. */
  public int counter() {
    return (int) (value & COUNTER_MASK);
  }

  /**
   * Returns the next timestamp, which is later than this one and not earlier than the wall clock.
   *
   * @param nowMillis the wall-clock time in milliseconds since the Unix epoch
   */
  public HybridTime tick(long nowMillis) {
    return max(ofMillis(nowMillis), new HybridTime(Math.addExact(value, 1)));
  }

  /**
   * Returns the next timestamp after receiving {@code seen} from another clock. The result is later
   * than both.
   */
  public HybridTime merge(HybridTime seen, long nowMillis) {
    return max(this, seen).tick(nowMillis);
  }

  @Override
  public int compareTo(HybridTime other) {
    return Long.compare(value, other.value);
  }

  private static HybridTime max(HybridTime a, HybridTime b) {
    return a.value >= b.value ? a : b;
  }
}
