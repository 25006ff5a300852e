package io.capstan.client.shell.output;

import java.util.Locale;

/** Human-readable formatting of byte counts. */
public final class ByteSizes {
  private static final String[] UNITS = {"B", "kB", "MB", "GB", "TB"};
  private static final int STEP = 1000;

  private ByteSizes() {}

  /** Formats a byte count in decimal units, such as {@code 1.5 GB}. */
  public static String text(long bytes) {
    double number = bytes;
    int unit = 0;
    while (number >= STEP && unit < UNITS.length - 1) {
      number /= STEP;
      unit++;
    }
    return String.format(Locale.ROOT, unit == 0 ? "%.0f %s" : "%.1f %s", number, UNITS[unit]);
  }
}
