package io.capstan.sim.environment;

/** The range of a clock's readings during an interval, in milliseconds since the Unix epoch. */
public record ClockSpan(long fromMillis, long toMillis) {
  /** The span of a clock that jumped during the interval. */
  public static final ClockSpan ANY = new ClockSpan(Long.MIN_VALUE, Long.MAX_VALUE);
}
