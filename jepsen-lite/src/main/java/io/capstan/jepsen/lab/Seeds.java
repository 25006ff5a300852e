package io.capstan.jepsen.lab;

import io.capstan.client.shell.CommandFailed;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.LongStream;

/**
 * An inclusive range of seeds.
 *
 * @param first the first seed, at least 0
 * @param last the last seed, at least {@code first} and less than {@value #COUNT_MAX} above it
 */
public record Seeds(long first, long last) {
  static final long COUNT_MAX = 1_000_000;

  private static final Pattern FORM = Pattern.compile("(\\d{1,18})\\.\\.(\\d{1,18})");

  public Seeds {
    if (first < 0 || last < first || last - first >= COUNT_MAX) {
      throw new IllegalArgumentException(
          "invalid seed range %d..%d: must be non-negative and ascending, with at most %d seeds"
              .formatted(first, last, COUNT_MAX));
    }
  }

  /**
   * Parses an inclusive range of the form {@code A..B}.
   *
   * @throws CommandFailed if the text is not a valid range
   */
  public static Seeds parse(String text) {
    Matcher matcher = FORM.matcher(text);
    if (!matcher.matches()) {
      throw usageError("'" + text + "' is not a seed range");
    }
    long first = Long.parseLong(matcher.group(1));
    long last = Long.parseLong(matcher.group(2));
    if (last < first) {
      throw usageError("'" + text + "' ends before it begins");
    }
    if (last - first >= COUNT_MAX) {
      throw usageError(
          "'%s' contains %d seeds; the maximum is %d".formatted(text, last - first + 1, COUNT_MAX));
    }
    return new Seeds(first, last);
  }

  private static CommandFailed usageError(String problem) {
    return CommandFailed.usage(problem, "use A..B, for example 1..20 for seeds 1 to 20");
  }

  LongStream stream() {
    return LongStream.rangeClosed(first, last);
  }

  long count() {
    return last - first + 1;
  }

  boolean contains(long seed) {
    return first <= seed && seed <= last;
  }

  @Override
  public String toString() {
    return first + ".." + last;
  }
}
