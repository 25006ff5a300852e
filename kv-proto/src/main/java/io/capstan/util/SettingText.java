package io.capstan.util;

import java.util.Locale;
import java.util.Map;
import java.util.Optional;

/**
 * The value of a setting, separated from the quotes, comment and spaces around it.
 *
 * @param value the intended value; meaningful only if there is no problem
 * @param literal the value as releases 1 and 2 read it, including any quotes and comment
 * @param quoted whether the value was enclosed in quotes
 * @param comment the trailing comment with its marker, or an empty string
 * @param problem a clause that says why the intended value is unclear, and what to do
 */
public record SettingText(
    String value, String literal, boolean quoted, String comment, Optional<String> problem) {

  /** Reads a command-line argument, which may have quotes. */
  public static SettingText ofArgument(String text) {
    return new ValueScanner(text, ValueScanner.Syntax.ARGUMENT).scan();
  }

  /**
   * Reads an environment variable, which may have quotes and a comment because {@code docker
   * --env-file} removes neither.
   */
  public static SettingText ofVariable(String text) {
    return new ValueScanner(text, ValueScanner.Syntax.VARIABLE).scan();
  }

  /** Returns a copy with the given problem, unless there already is one. */
  public SettingText withProblem(String clause) {
    return new SettingText(value, literal, quoted, comment, problem.or(() -> Optional.of(clause)));
  }

  /** Returns the value with a leading {@code ~/} replaced by {@code HOME}, if that is set. */
  public String withHome(Map<String, String> environment) {
    String home = environment.getOrDefault("HOME", "");
    return value.startsWith("~/") && !home.isEmpty() ? home + value.substring(1) : value;
  }

  /**
   * Returns the canonical form of a key: {@code log-level} for {@code logLevel}, {@code log.level},
   * {@code --log-level} or {@code CAPSTAN_LOG_LEVEL}.
   */
  public static String canonicalKey(String key) {
    return trim(key)
        .replaceAll("(?<=[a-z])(?=[A-Z])|[_.\\p{Pd}]", "-")
        .toLowerCase(Locale.ROOT)
        .replaceFirst("^(--|capstan-)(?=.)", "");
  }

  /** Removes surrounding whitespace, including non-breaking and zero-width characters. */
  public static String trim(String text) {
    int start = 0;
    int end = text.length();
    while (start < end && isBlank(text.charAt(start))) {
      start++;
    }
    while (start < end && isBlank(text.charAt(end - 1))) {
      end--;
    }
    return text.substring(start, end);
  }

  static boolean isBlank(char c) {
    return Character.isWhitespace(c)
        || Character.isSpaceChar(c)
        || Character.getType(c) == Character.FORMAT;
  }
}
