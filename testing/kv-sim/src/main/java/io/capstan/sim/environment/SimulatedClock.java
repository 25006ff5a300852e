package io.capstan.sim.environment;

import java.time.Duration;

/** A wall clock that can be offset and can drift. It moves backward only when it is set. */
public final class SimulatedClock {
  private static final long START_MILLIS = 1_700_000_000_000L;
  private static final int PER_MILLE = 1_000;

  private final Events events;
  private long setErrorMillis;
  private int jumps;
  private long latestMillis;
  private int driftPerMille;
  private long driftsSinceNanos;
  // The drift accumulated from the last set() until driftsSinceNanos. Negative if the clock ran
  // slow.
  private long gainedNanos;

  /** A clock reading, with the number of jumps that preceded it. */
  public record Reading(long millis, int jumps) {}

  public SimulatedClock(Events events) {
    this.events = events;
  }

  /** Returns the current reading in milliseconds since the Unix epoch. */
  public long millis() {
    return START_MILLIS
        + setErrorMillis
        + Duration.ofNanos(events.nowNanos() + gainedByNowNanos()).toMillis();
  }

  /** Returns the latest time that the clock has ever shown. */
  public long latestMillis() {
    return Math.max(latestMillis, millis());
  }

  private long gainedByNowNanos() {
    return gainedNanos + (events.nowNanos() - driftsSinceNanos) * driftPerMille / PER_MILLE;
  }

  /** Jumps to the correct time plus the given offset, without changing the drift rate. */
  public void set(long errorMillis) {
    long before = millis();
    latestMillis = Math.max(latestMillis, before);
    setErrorMillis = errorMillis;
    gainedNanos = 0;
    driftsSinceNanos = events.nowNanos();
    if (millis() != before) {
      jumps++;
    }
  }

  /**
   * Changes the drift rate without a jump.
   *
   * @param perMille the milliseconds gained per second; negative for a slow clock, down to -1,000
   */
  public void drift(int perMille) {
    gainedNanos = gainedByNowNanos();
    driftsSinceNanos = events.nowNanos();
    driftPerMille = perMille;
  }

  public boolean isSetWrong() {
    return setErrorMillis != 0;
  }

  public boolean drifts() {
    return driftPerMille != 0;
  }

  public Reading read() {
    return new Reading(millis(), jumps);
  }

  /** Returns the range of readings from an earlier reading until now. */
  public ClockSpan since(Reading earlier) {
    return earlier.jumps() == jumps ? new ClockSpan(earlier.millis(), millis()) : ClockSpan.ANY;
  }
}
