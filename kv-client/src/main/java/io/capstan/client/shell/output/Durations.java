package io.capstan.client.shell.output;

import io.capstan.util.Quantities;
import java.time.Duration;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.TypeConversionException;

/**
 * A converter for positive durations in the syntax of {@link Quantities}. The default maximum is
 * one day.
 */
public final class Durations implements ITypeConverter<Duration> {
  private static final Duration MAX = Duration.ofHours(24);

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
    Duration duration;
    try {
      duration = Quantities.duration(text);
    } catch (IllegalArgumentException e) {
      throw invalid(text, "is not a duration (" + e.getMessage() + ")");
    }
    if (duration.isZero()) {
      throw invalid(text, "is not a duration above zero");
    }
    if (duration.compareTo(max) > 0) {
      throw invalid(text, "exceeds the maximum of " + max.toHours() + "h");
    }
    return duration;
  }

  /** Formats a time with its two largest units, such as {@code 9m05s}, rounding down. */
  public static String brief(long millis) {
    Duration time = Duration.ofMillis(millis);
    if (time.toHours() > 0) {
      return "%dh%02dm".formatted(time.toHours(), time.toMinutesPart());
    }
    return time.toMinutes() > 0
        ? "%dm%02ds".formatted(time.toMinutes(), time.toSecondsPart())
        : time.toSeconds() + "s";
  }

  private static TypeConversionException invalid(String text, String problem) {
    return new TypeConversionException(
        "'" + text + "' " + problem + "; write for example 500ms, 5s or 2m");
  }
}
