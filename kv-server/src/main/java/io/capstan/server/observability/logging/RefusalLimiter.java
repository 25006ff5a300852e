package io.capstan.server.observability.logging;

import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.Consumer;

/**
 * A rate limiter for the audit log's refusals that counts every refusal it suppresses. Thread-safe.
 *
 * <p>Each distinct refusal is written once per one-minute window, and the counts are written when
 * the window ends. Each caller has its own limit, so that one caller cannot hide the refusals of
 * another.
 */
final class RefusalLimiter {
  private static final int CALLER_LINES_MAX = 100;

  private static final String OTHER_CALLERS = "other callers from various addresses";

  private static final class Counts {
    final Map<String, Long> listed = new LinkedHashMap<>();
    long unlisted;
  }

  private final int linesMax;
  private final Consumer<String> log;
  private final Map<String, Counts> callers = new LinkedHashMap<>();
  private int lines;
  private boolean stopped;

  /**
   * Creates a limiter that lists up to {@code linesMax} refusals, and names as many callers, per
   * window.
   */
  RefusalLimiter(int linesMax, Consumer<String> log) {
    this.linesMax = linesMax;
    this.log = log;
  }

  synchronized void record(String caller, String refusal) {
    if (stopped) {
      write(caller, refusal);
      return;
    }
    boolean tracked = callers.size() < linesMax || callers.containsKey(caller);
    Counts counts = callers.computeIfAbsent(tracked ? caller : OTHER_CALLERS, key -> new Counts());
    if (counts.listed.containsKey(refusal)) {
      counts.listed.merge(refusal, 1L, Long::sum);
    } else if (lines < linesMax && counts.listed.size() < CALLER_LINES_MAX) {
      lines++;
      counts.listed.put(refusal, 1L);
      write(caller, refusal);
    } else {
      counts.unlisted++;
    }
  }

  /** Writes the counts of the current window and starts a new one. */
  synchronized void endWindow() {
    callers.forEach(this::writeCounts);
    callers.clear();
    lines = 0;
  }

  /** Ends the last window. Later refusals are all written, because no counts will follow. */
  synchronized void stop() {
    endWindow();
    stopped = true;
  }

  private void writeCounts(String caller, Counts counts) {
    counts.listed.forEach((refusal, times) -> {
      if (times > 1) {
        write(caller, refusal + repeated(times));
      }
    });
    if (counts.unlisted > 0) {
      write(caller, "other requests: too many to list" + repeated(counts.unlisted));
    }
  }

  private static String repeated(long times) {
    return " (" + times + " times in the minute before)";
  }

  private void write(String caller, String text) {
    log.accept("refused: " + caller + ": " + text);
  }
}
