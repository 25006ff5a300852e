package io.capstan.util;

import java.math.BigDecimal;
import java.time.Duration;
import java.time.format.DateTimeParseException;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The parser for durations and sizes in settings and command-line options. Units may be in any
 * letter case and may follow a space. Only zero needs no unit.
 *
 * <p>Invalid text causes an {@link IllegalArgumentException} whose message is a clause that gives
 * the reason, such as "the unit is missing".
 */
public final class Quantities {
  private static final Pattern TERM =
      Pattern.compile("([0-9]{1,30}(?:\\.[0-9]{1,30})?|\\.[0-9]{1,30})\\h*(\\p{L}*)\\h*");
  private static final Pattern ZERO = Pattern.compile("0+");

  private Quantities() {}

  /**
   * Parses a duration of whole milliseconds, such as {@code 500ms}, {@code 1.5 hours}, {@code
   * 1h30m} or {@code PT10M}.
   */
  public static Duration duration(String written) {
    String text = checked(written);
    if (ZERO.matcher(text).matches()) {
      return Duration.ZERO;
    }
    BigDecimal millis = text.startsWith("P") || text.startsWith("p") ? iso(text) : sum(text);
    if (millis.stripTrailingZeros().scale() > 0) {
      throw new IllegalArgumentException("the precision is one millisecond");
    }
    return Duration.ofMillis(whole(millis));
  }

  /**
   * Parses a size such as {@code 512mb} or {@code 1.5GiB}, rounding down to whole bytes. As in JVM
   * options, units are powers of 1,024: G, GB, Gi and GiB are the same.
   */
  public static long bytes(String written) {
    String text = checked(written);
    if (ZERO.matcher(text).matches()) {
      return 0;
    }
    Matcher term = TERM.matcher(text);
    if (!term.matches()) {
      throw malformed();
    }
    return whole(times(term, bytesPer(term.group(2))));
  }

  private static String checked(String written) {
    String text = SettingText.trim(written);
    if (text.contains("-")) {
      throw new IllegalArgumentException("a minus sign is not allowed");
    }
    if (text.contains(",")) {
      throw new IllegalArgumentException("a comma is not allowed; fractions have a decimal point");
    }
    return text;
  }

  private static BigDecimal sum(String text) {
    Matcher term = TERM.matcher(text);
    BigDecimal millis = BigDecimal.ZERO;
    long previousUnit = Long.MAX_VALUE;
    int at = 0;
    do {
      if (!term.region(at, text.length()).lookingAt()) {
        throw malformed();
      }
      if (at == 0 && term.group(2).equals("M")) {
        throw new IllegalArgumentException("M could mean months; minutes are m or min");
      }
      long unit = millisPer(term.group(2));
      if (unit >= previousUnit) {
        throw new IllegalArgumentException("units must go from largest to smallest");
      }
      millis = millis.add(times(term, unit));
      previousUnit = unit;
      at = term.end();
    } while (at < text.length());
    return millis;
  }

  private static BigDecimal iso(String text) {
    try {
      Duration duration = Duration.parse(text);
      return BigDecimal.valueOf(duration.toSeconds(), -3)
          .add(BigDecimal.valueOf(duration.toNanosPart(), 6));
    } catch (DateTimeParseException e) {
      throw new IllegalArgumentException("expected a number and a unit, or ISO 8601 like PT10M", e);
    }
  }

  private static long millisPer(String unit) {
    return switch (unit.toLowerCase(Locale.ROOT)) {
      case "ms", "msec", "millis", "millisecond", "milliseconds" -> 1;
      case "s", "sec", "secs", "second", "seconds" -> 1_000;
      case "m", "min", "mins", "minute", "minutes" -> 60_000;
      case "h", "hr", "hrs", "hour", "hours" -> 3_600_000;
      case "d", "day", "days" -> 86_400_000;
      case "w", "week", "weeks" -> 604_800_000;
      default -> throw unknown(unit);
    };
  }

  private static long bytesPer(String unit) {
    return switch (unit.toLowerCase(Locale.ROOT)) {
      case "b", "byte", "bytes" -> 1;
      case "k", "kb", "ki", "kib" -> 1L << 10;
      case "m", "mb", "mi", "mib" -> 1L << 20;
      case "g", "gb", "gi", "gib" -> 1L << 30;
      case "t", "tb", "ti", "tib" -> 1L << 40;
      default -> throw unknown(unit);
    };
  }

  private static BigDecimal times(Matcher term, long unit) {
    return new BigDecimal(term.group(1)).multiply(BigDecimal.valueOf(unit));
  }

  private static long whole(BigDecimal number) {
    if (number.compareTo(BigDecimal.valueOf(Long.MAX_VALUE)) > 0) {
      throw new IllegalArgumentException("the number is too large");
    }
    return number.longValue();
  }

  private static IllegalArgumentException unknown(String unit) {
    return new IllegalArgumentException(
        unit.isEmpty() ? "the unit is missing" : "the unit " + unit + " is unknown");
  }

  private static IllegalArgumentException malformed() {
    return new IllegalArgumentException("expected a number and a unit");
  }
}
