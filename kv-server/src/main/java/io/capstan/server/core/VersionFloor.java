package io.capstan.server.core;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;

/**
 * The number from which versions and revisions continue after a restore or a recovery
 * (protocols/membership.md R17). Stateless.
 *
 * <p>The old cluster may have kept running after its backup, and may have been restored before, so
 * no fixed gap above the backup is safe. The floor is instead the time in microseconds since 1970.
 * A shard issues fewer than one index or revision per microsecond, so its counters never overtake
 * that time. The floor stays below 2<sup>53</sup>, which JSON numbers and {@code LogVersion.number}
 * can hold.
 */
public final class VersionFloor {
  /** The latest plausible clock reading in microseconds, which falls in the year 2112. */
  private static final long CLOCK_MAX = 1L << 52;

  /** The highest number that a client can ask a shard to continue above. */
  public static final long KNOWN_MAX = CLOCK_MAX + (1L << 50);

  /** The margin above the known numbers if these are ahead of the clock. */
  private static final long GAP = 1L << 32;

  private VersionFloor() {}

  /** Returns the floor, given the highest number that the old cluster is known to have issued. */
  public static long above(long known, long wallMillis) {
    return isAheadOfClock(known, wallMillis) ? known + GAP : micros(wallMillis);
  }

  /** Returns true if the floor for {@code known} would be ahead of the clock. */
  public static boolean isAheadOfClock(long known, long wallMillis) {
    return known >= micros(wallMillis);
  }

  private static long micros(long wallMillis) {
    return Math.min(wallMillis, CLOCK_MAX / 1000) * 1000;
  }

  /** Throws INVALID_ARGUMENT if a number that a client sent exceeds {@link #KNOWN_MAX}. */
  public static void check(long known) {
    if (known < 0 || known > KNOWN_MAX) {
      throw CapstanException.of(
          Failure.INVALID_ARGUMENT,
          "cannot raise versions above %s; the limit is %d"
              .formatted(Long.toUnsignedString(known), KNOWN_MAX));
    }
  }
}
