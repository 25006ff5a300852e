package io.capstan.spring.cache;

import java.time.Duration;

/** An estimate of how long the healthy shards take to answer. Thread-safe. */
final class Latency {
  private static final long DEADLINE_MIN_MILLIS = 25;
  private static final long DEADLINE_MAX_MILLIS = 500;

  /** Zero until the first answer. Concurrent answers may overwrite each other. */
  private volatile long micros;

  /** Records an answer. The estimate falls at once and rises slowly, so outliers count little. */
  void record(Duration elapsed) {
    long sample = Math.max(1, elapsed.toNanos() / 1000);
    long before = micros;
    micros = before == 0 ? sample : Math.min(sample, before + (sample - before) / 8);
  }

  /** Returns a deadline that a healthy shard usually meets, even if it is far away. */
  Duration shortDeadline() {
    return Duration.ofMillis(
        Math.min(DEADLINE_MAX_MILLIS, Math.max(DEADLINE_MIN_MILLIS, 3 * micros / 1000)));
  }
}
