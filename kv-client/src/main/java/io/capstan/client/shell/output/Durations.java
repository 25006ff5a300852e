package io.capstan.client.shell.output;

import io.capstan.util.Quantities;
import java.time.Duration;
import java.util.Map;
import java.util.regex.Pattern;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.TypeConversionException;

/**
 * A parser for command-line durations: an integer followed by {@code ms}, {@code s}, {@code m},
 * {@code h} or {@code d}. The default maximum is one day.
 */
public final class Durations implements ITypeConverter<Duration> {
  private static final Duration MAX = Duration.ofHours(24);
  private static final Pattern FORM = Pattern.compile("\\d{1,9}(ms|s|m|h|d)");
  private static final Map<String, Long> MILLIS =
      Map.of("ms", 1L, "s", 1_000L, "m", 60_000L, "h", 3_600_000L, "d", 86_400_000L);

  @Override
  public Duration convert(String text) {
    return parse(text);
  }

  /** Parses a positive duration of at most one day, or throws {@link TypeConversionException}. */
  public static Duration parse(String text) {
    return parse(text, MAX);
  }

  /** Like {@link #parse(String)}, but with a maximum that is a whole number of hours. */
  public static Duration parse(String text, Duration max) {
    long millis = FORM.matcher(text).matches() ? Quantities.parse(text, MILLIS) : 0;
    if (millis == 0) {
      throw new TypeConversionException(
          "'" + text + "' is not a duration; write for example 500ms, 5s or 2m");
    }
    Duration duration = Duration.ofMillis(millis);
    if (duration.compareTo(max) > 0) {
      throw new TypeConversionException(
          "'" + text + "' exceeds the maximum of " + max.toHours() + "h");
    }
    return duration;
  }
}
