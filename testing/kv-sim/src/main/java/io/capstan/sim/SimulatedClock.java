package io.capstan.sim;

import java.time.Duration;

/**
 * A wall clock that can be set wrong, and can run fast or slow. It goes back only when it is set.
 */
final class SimulatedClock {
  private static final long START_MILLIS = 1_700_000_000_000L;
  private static final int PER_MILLE = 1_000;

  private final Events events;
  private long setErrorMillis;
  private int jumps;
  private int driftPerMille;
  private long driftsSinceNanos;
  // What it had gained by then, since it was last set; negative: lost.
  private long gainedNanos;

  /** What a clock has shown, and how often it had jumped by then. */
  record Reading(long millis, int jumps) {}

  /** Shows the right time. */
  SimulatedClock(Events events) {
    this.events = events;
  }

  /** What it shows, in milliseconds since 1970. */
  long millis() {
    return START_MILLIS
        + setErrorMillis
        + Duration.ofNanos(events.nowNanos() + gainedByNowNanos()).toMillis();
  }

  private long gainedByNowNanos() {
    return gainedNanos + (events.nowNanos() - driftsSinceNanos) * driftPerMille / PER_MILLE;
  }

  /** Jumps to a time that is so far ahead of the right one, and keeps its rate. */
  void set(long errorMillis) {
    long before = millis();
    setErrorMillis = errorMillis;
    gainedNanos = 0;
    driftsSinceNanos = events.nowNanos();
    if (millis() != before) {
      jumps++;
    }
  }

  /**
   * Goes on from what it shows, at another rate.
   *
   * @param perMille how many milliseconds it gains in a second; negative: loses, 1,000 at most
   */
  void drift(int perMille) {
    gainedNanos = gainedByNowNanos();
    driftsSinceNanos = events.nowNanos();
    driftPerMille = perMille;
  }

  boolean isSetWrong() {
    return setErrorMillis != 0;
  }

  boolean drifts() {
    return driftPerMille != 0;
  }

  Reading read() {
    return new Reading(millis(), jumps);
  }

  /** What it has shown from an earlier reading until now. */
  ClockSpan since(Reading earlier) {
    return earlier.jumps() == jumps ? new ClockSpan(earlier.millis(), millis()) : ClockSpan.ANY;
  }
}
