package io.capstan.sim;

/** What a clock has shown from one moment to another, in milliseconds since 1970. */
record ClockSpan(long fromMillis, long toMillis) {
  /** Of a clock that was set meanwhile. */
  static final ClockSpan ANY = new ClockSpan(Long.MIN_VALUE, Long.MAX_VALUE);
}
