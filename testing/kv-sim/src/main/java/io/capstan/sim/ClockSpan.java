package io.capstan.sim;

/** The range of a clock's readings during an interval, in milliseconds since the Unix epoch. */
record ClockSpan(long fromMillis, long toMillis) {
  /** The span of a clock that jumped during the interval. */
  static final ClockSpan ANY = new ClockSpan(Long.MIN_VALUE, Long.MAX_VALUE);
}
