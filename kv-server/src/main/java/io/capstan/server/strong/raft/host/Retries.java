package io.capstan.server.strong.raft.host;

import io.capstan.runtime.Ticker;
import java.time.Duration;

/**
 * An exponential backoff schedule: the first attempt is immediate, followed by delays of 1, 2, 4
 * seconds and so on, up to {@link #LONGEST}. The schedule resets if no attempt is made for that
 * long after a delay ends. Not thread-safe.
 */
final class Retries {
  static final Duration LONGEST = Duration.ofSeconds(30);
  private static final Duration FIRST = Duration.ofSeconds(1);

  private final Ticker ticker;
  private long lastAttemptNanos;
  private long pauseNanos;

  Retries(Ticker ticker) {
    this.ticker = ticker;
  }

  /** Returns true, and records an attempt, if the backoff has elapsed. */
  boolean begin() {
    long now = ticker.nanos();
    long elapsed = now - lastAttemptNanos;
    if (pauseNanos > 0 && elapsed < pauseNanos) {
      return false;
    }
    boolean reset = pauseNanos == 0 || elapsed > pauseNanos + LONGEST.toNanos();
    pauseNanos = reset ? FIRST.toNanos() : Math.min(2 * pauseNanos, LONGEST.toNanos());
    lastAttemptNanos = now;
    return true;
  }
}
