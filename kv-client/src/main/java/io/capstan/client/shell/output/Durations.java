package io.capstan.client.shell.output;

import java.time.Duration;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.TypeConversionException;

/**
 * A parser for command-line durations: an integer followed by {@code ms}, {@code s}, {@code m},
 * {@code h} or {@code d}. The default maximum is one day.
 */
public final class Durations implements ITypeConverter<Duration> {
  private static final Duration MAX = Duration.ofHours(24);
  private static final Pattern FORM = Pattern.compile("(\\d{1,9})(ms|s|m|h|d)");

  @Override
  public Duration convert(String text) {
    return parse(text);
  }

  /**
   * Parses a positive duration of at most one day.
   *
   * @throws TypeConversionException if the text is malformed or out of range
   */
  public static Duration parse(String text) {
    return parse(text, MAX);
  }

  /**
   * Parses a positive duration.
   *
   * @param max the maximum, a whole number of hours
   * @throws TypeConversionException if the text is malformed or out of range
   */
  public static Duration parse(String text, Duration max) {
    Matcher matcher = FORM.matcher(text);
    if (!matcher.matches() || Long.parseLong(matcher.group(1)) == 0) {
      throw new TypeConversionException(
          "'" + text + "' is not a duration; write for example 500ms, 5s or 2m");
    }
    Duration duration = duration(Long.parseLong(matcher.group(1)), matcher.group(2));
    if (duration.compareTo(max) > 0) {
      throw new TypeConversionException(
          "'" + text + "' exceeds the maximum of " + max.toHours() + "h");
    }
    return duration;
  }

  private static Duration duration(long number, String unit) {
    return switch (unit) {
      case "ms" -> Duration.ofMillis(number);
      case "s" -> Duration.ofSeconds(number);
      case "m" -> Duration.ofMinutes(number);
      case "h" -> Duration.ofHours(number);
      default -> Duration.ofDays(number);
    };
  }
}
