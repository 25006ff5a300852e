package io.capstan.server.logging;

import io.capstan.runtime.Ticker;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;

/**
 * A rate limiter for log lines. Each distinct line passes once per minute and its repetitions are
 * counted. The number of distinct lines per minute is also limited. Thread-safe.
 */
final class RepeatedLines {
  static final int LINES_MAX = 1_000;
  private static final long MINUTE = Duration.ofMinutes(1).toNanos();

  private final Ticker ticker;
  private final Map<String, Integer> counts = new LinkedHashMap<>();

  /** The number of occurrences of each line in the previous window. */
  private Map<String, Integer> previousCounts = Map.of();

  private long windowStartNanos;

  RepeatedLines(Ticker ticker) {
    this.ticker = ticker;
    this.windowStartNanos = ticker.nanos();
  }

  /**
   * Records a line. Returns the text to log, with the previous window's count if the line was
   * repeated, or empty if the line is suppressed.
   */
  synchronized Optional<String> note(String line) {
    long now = ticker.nanos();
    if (now - windowStartNanos > MINUTE) {
      previousCounts = Map.copyOf(counts);
      counts.clear();
      windowStartNanos = now;
    }
    int times = counts.getOrDefault(line, 0);
    if (times > 0 || counts.size() < LINES_MAX) {
      counts.put(line, times + 1);
    }
    if (times > 0 || !counts.containsKey(line)) {
      return Optional.empty();
    }
    int earlier = previousCounts.getOrDefault(line, 0);
    return Optional.of(earlier > 1 ? line + " (" + earlier + " times in the minute before)" : line);
  }
}
