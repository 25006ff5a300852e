package io.capstan.jepsen.lab;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Tells from samples whether a process holds more and more. It compares the highest sample of the
 * last quarter with the highest of the second: caches fill during the first, and a single sample
 * may fall just before or after a flush.
 *
 * <p>Thread safety: for one thread.
 */
final class Growth {
  private static final double FACTOR_MAX = 1.25;

  private final Map<String, List<Long>> samples = new TreeMap<>();

  /** Adds one sample of each named quantity. */
  void add(Map<String, Long> sample) {
    sample.forEach(
        (name, value) -> samples.computeIfAbsent(name, any -> new ArrayList<>()).add(value));
  }

  /** Whether any quantity has grown by more than a quarter. */
  boolean isTooMuch() {
    return samples.values().stream().anyMatch(series -> late(series) > FACTOR_MAX * early(series));
  }

  /** The two values that are compared, for each quantity. */
  Map<String, String> summary() {
    Map<String, String> summary = new TreeMap<>();
    samples.forEach((name, series) -> summary.put(name, early(series) + " to " + late(series)));
    return summary;
  }

  private static long early(List<Long> series) {
    return highest(series, 1);
  }

  private static long late(List<Long> series) {
    return highest(series, 3);
  }

  /** Quarters count from 0. */
  private static long highest(List<Long> series, int quarter) {
    int from = quarter * series.size() / 4;
    return Collections.max(
        series.subList(from, Math.max(from + 1, (quarter + 1) * series.size() / 4)));
  }
}
