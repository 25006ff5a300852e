package io.capstan.util;

import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** A parser for integers with units, such as {@code 64MiB} or {@code 500ms}. */
public final class Quantities {
  private static final Pattern NUMBER_UNIT = Pattern.compile("([0-9]{1,18}) ?([A-Za-z]*)");

  private Quantities() {}

  /**
   * Returns the number multiplied by the factor of its unit. The unit is required, except for 0.
   *
   * @param units the factor of each accepted unit
   * @throws IllegalArgumentException if the text is malformed or the result overflows
   */
  public static long parse(String text, Map<String, Long> units) {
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
