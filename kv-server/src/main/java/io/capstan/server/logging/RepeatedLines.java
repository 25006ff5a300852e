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
  private final Map<String, Integer> repeated = new LinkedHashMap<>();

  /** The number of occurrences of each line in the previous window. */
  private Map<String, Integer> before = Map.of();

  private long begun;

  RepeatedLines(Ticker ticker) {
    this.ticker = ticker;
    this.begun = ticker.nanos();
  }

  /**
   * Records a line. Returns the text to log, with the previous window's count if the line was
   * repeated, or empty if the line is suppressed.
   */
  synchronized Optional<String> note(String line) {
    long now = ticker.nanos();
    if (now - begun > MINUTE) {
      before = Map.copyOf(repeated);
      repeated.clear();
      begun = now;
    }
    int times = repeated.getOrDefault(line, 0);
    if (times > 0 || repeated.size() < LINES_MAX) {
      repeated.put(line, times + 1);
    }
    if (times > 0 || !repeated.containsKey(line)) {
      return Optional.empty();
    }
    int earlier = before.getOrDefault(line, 0);
    return Optional.of(earlier > 1 ? line + " (" + earlier + " times in the minute before)" : line);
  }
}
