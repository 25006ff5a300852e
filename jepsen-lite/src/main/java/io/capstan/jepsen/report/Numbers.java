package io.capstan.jepsen.report;

import io.capstan.jepsen.checker.run.ServiceStats;
import java.time.Duration;
import java.util.Locale;

/** Human-readable, locale-independent number formatting. */
final class Numbers {
  /** The placeholder for a missing number. */
  static final String NONE = "–";

  private static final double NANOS_PER_MILLI = 1e6;
  private static final double NANOS_PER_SECOND = 1e9;

  private Numbers() {}

  static String count(long number) {
    return String.format(Locale.ROOT, "%,d", number);
  }

  /** Formats a percentage, rounded down so that 100% means all, or {@link #NONE} for 0 of 0. */
  static String percent(long part, long all) {
    if (all == 0) {
      return NONE;
    }
    long thousandths = part * 1000 / all;
    if (thousandths == 1000) {
      return "100 %";
    }
    return part > 0 && thousandths == 0
        ? "< 0.1 %"
        : String.format(Locale.ROOT, "%d.%d %%", thousandths / 10, thousandths % 10);
  }

  /** Formats the percentage of requests that were served. */
  static String served(ServiceStats service) {
    return percent(service.ok(), service.ok() + service.fail() + service.info());
  }

  /** Formats a duration in milliseconds if it is below one second, and in seconds otherwise. */
  static String duration(Duration duration) {
    double millis = duration.toNanos() / NANOS_PER_MILLI;
    if (duration.isZero()) {
      return "0 ms";
    }
    if (millis >= 1000) {
      return String.format(Locale.ROOT, millis < 100_000 ? "%.2f s" : "%,.0f s", millis / 1000);
    }
    String form = millis < 1 ? "%.3f ms" : millis < 100 ? "%.1f ms" : "%.0f ms";
    return String.format(Locale.ROOT, form, millis);
  }

  static String nanos(long nanos) {
    return duration(Duration.ofNanos(nanos));
  }

  /** Formats a time on the run's clock. */
  static String seconds(double seconds) {
    return String.format(Locale.ROOT, "%.3f s", seconds);
  }

  /** Formats a number with at most three decimal places and no trailing zeros. */
  static String plain(double number) {
    String text = String.format(Locale.ROOT, "%.3f", number);
    return text.replaceAll("\\.?0+$", "");
  }

  static double millis(Duration duration) {
    return duration.toNanos() / NANOS_PER_MILLI;
  }

  static double millis(long nanos) {
    return nanos / NANOS_PER_MILLI;
  }

  static double inSeconds(long nanos) {
    return nanos / NANOS_PER_SECOND;
  }
}
