package io.capstan.server.config;

import java.time.Duration;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Parsers for numbers with units. Stateless. */
final class Quantities {
  private static final Pattern NUMBER_UNIT = Pattern.compile("([0-9]{1,18}) ?([A-Za-z]*)");

  private static final Map<String, Long> BYTES =
      Map.of("B", 1L, "KiB", 1L << 10, "MiB", 1L << 20, "GiB", 1L << 30, "TiB", 1L << 40);

  private static final Map<String, Long> MILLIS =
      Map.of("ms", 1L, "s", 1_000L, "min", 60_000L, "h", 3_600_000L);

  private Quantities() {}

  /**
   * Parses a size such as {@code 64MiB}. The unit is required, except for 0.
   *
   * @throws IllegalArgumentException if the text is malformed
   */
  static long parseBytes(String text) {
    return parse(text, BYTES);
  }

  /**
   * Parses a duration such as {@code 500ms}. The unit is required, except for 0.
   *
   * @throws IllegalArgumentException if the text is malformed
   */
  static Duration parseDuration(String text) {
    return Duration.ofMillis(parse(text, MILLIS));
  }

  private static long parse(String text, Map<String, Long> units) {
    Matcher matcher = NUMBER_UNIT.matcher(text);
    if (!matcher.matches()) {
      throw new IllegalArgumentException(text);
    }
    long number = Long.parseLong(matcher.group(1));
    String unit = matcher.group(2);
    if (number == 0 && unit.isEmpty()) {
      return 0;
    }
    Long factor = units.get(unit);
    if (factor == null || number > Long.MAX_VALUE / factor) {
      throw new IllegalArgumentException(text);
    }
    return number * factor;
  }
}
