package io.capstan.server.core;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;

/**
 * The number from which versions and revisions continue after a restore or a recovery (protocols.md
 * R17). Stateless.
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

  private static final long KNOWN_MAX = CLOCK_MAX + (1L << 50);

  /** The margin above the known numbers if these are ahead of the clock. */
  private static final long GAP = 1L << 32;

  private VersionFloor() {}

  /** Returns the floor, given the highest number that the old cluster is known to have issued. */
  public static long above(long known, long wallMillis) {
    long micros = Math.min(wallMillis, CLOCK_MAX / 1000) * 1000;
    return known < micros ? micros : known + GAP;
  }

  /** Throws INVALID_ARGUMENT if no cluster can have issued a number that a client sent. */
  public static void check(long known) {
    if (known < 0 || known > KNOWN_MAX) {
      throw CapstanException.of(
          Failure.INVALID_ARGUMENT,
          "no cluster has issued version or revision " + Long.toUnsignedString(known));
    }
  }
}
