package io.capstan.client.shell.plan;

import java.util.List;

/**
 * Availability calculations for components that fail independently. Works with failure
 * probabilities rather than availabilities to preserve precision at many nines.
 */
final class Availability {
  private static final double SECONDS_PER_YEAR = 365.25 * 24 * 3600;

  private Availability() {}

  /** Returns the probability that fewer than {@code needed} of {@code parts} components are up. */
  static double fewerThan(int needed, int parts, double partDown) {
    double down = 0;
    for (int up = 0; up < needed; up++) {
      down += choose(parts, up) * Math.pow(1 - partDown, up) * Math.pow(partDown, parts - up);
    }
    return down;
  }

  /** Returns the probability that at least one of several components in series is down. */
  static double anyOf(List<Double> down) {
    return -Math.expm1(down.stream().mapToDouble(each -> Math.log1p(-each)).sum());
  }

  static double secondsPerYear(double down) {
    return down * SECONDS_PER_YEAR;
  }

  private static double choose(int from, int chosen) {
    double ways = 1;
    for (int i = 1; i <= chosen; i++) {
      ways = ways * (from - chosen + i) / i;
    }
    return ways;
  }
}
