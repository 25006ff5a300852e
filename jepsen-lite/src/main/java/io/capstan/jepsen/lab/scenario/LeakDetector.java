package io.capstan.jepsen.lab.scenario;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * A leak detector based on periodic samples of a process's resource usage. It compares the maximum
 * of the last quarter of the samples with the maximum of the second quarter, because caches fill
 * during the first quarter and a single sample may fall just before or after a flush. Not
 * thread-safe.
 */
final class LeakDetector {
  private static final double FACTOR_MAX = 1.25;

  private final Map<String, List<Long>> samples = new TreeMap<>();

  void add(Map<String, Long> sample) {
    sample.forEach(
        (name, value) -> samples.computeIfAbsent(name, any -> new ArrayList<>()).add(value));
  }

  /** Returns true if any quantity has grown by more than 25%. */
  boolean isTooMuch() {
    return samples.values().stream()
        .anyMatch(series -> lastQuarterMax(series) > FACTOR_MAX * secondQuarterMax(series));
  }

  /** Returns the maxima of the second and last quarters for each quantity. */
  Map<String, String> summary() {
    Map<String, String> summary = new TreeMap<>();
    samples.forEach((name, series) ->
        summary.put(name, secondQuarterMax(series) + " to " + lastQuarterMax(series)));
    return summary;
  }

  private static long secondQuarterMax(List<Long> series) {
    return highest(series, 1);
  }

  private static long lastQuarterMax(List<Long> series) {
    return highest(series, 3);
  }

  /** Returns the maximum of the given zero-based quarter of the series. */
  private static long highest(List<Long> series, int quarter) {
    int from = quarter * series.size() / 4;
    return Collections.max(
        series.subList(from, Math.max(from + 1, (quarter + 1) * series.size() / 4)));
  }
}
