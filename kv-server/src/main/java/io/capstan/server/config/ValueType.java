package io.capstan.server.config;

import java.util.Optional;
import java.util.function.Function;

/**
 * The type of a setting, which parses and validates its text.
 *
 * @param name the type's name in messages and documentation, such as {@code duration}
 * @param allowed a description of the accepted values, such as {@code 50ms to 1min}
 * @param parser converts text to a value; throws IllegalArgumentException for invalid text,
 *     optionally with a clause that gives the reason
 */
public record ValueType<T>(String name, String allowed, Function<String, T> parser) {
  /** Parses a value, or throws an {@link IllegalArgumentException} that names the allowed ones. */
  public T parse(String text) {
    try {
      return parser.apply(text.strip());
    } catch (OutOfRange e) {
      throw new IllegalArgumentException(
          "\"%s\" is out of range; allowed: %s".formatted(text, allowed), e);
    } catch (IllegalArgumentException e) {
      String reason =
          syntaxMistake(text).or(() -> reasonOf(e)).map(found -> " (" + found + ")").orElse("");
      throw new IllegalArgumentException(
          "\"%s\" is not a %s%s; allowed: %s".formatted(text, name, reason, allowed), e);
    }
  }

  boolean accepts(String text) {
    try {
      var unused = parse(text);
      return true;
    } catch (IllegalArgumentException e) {
      return false;
    }
  }

  /** Recognizes the syntax of other file formats in a value that cannot contain it. */
  static Optional<String> syntaxMistake(String text) {
    if (text.contains("$") || text.contains("{{")) {
      return Optional.of("variables are not expanded; write the value itself");
    }
    if (text.contains("#") || text.contains(";")) {
      return Optional.of("# and ; start a comment only after a space, and not in a flag");
    }
    if (text.matches(".*[\"'“”‘’].*|\\[(.*[, ].*|[^:]*:?[^:]*)]")) {
      return Optional.of("remove the stray quotes or brackets");
    }
    return Optional.empty();
  }

  private static Optional<String> reasonOf(IllegalArgumentException e) {
    return e instanceof NumberFormatException
        ? Optional.empty()
        : Optional.ofNullable(e.getMessage());
  }

  /** Thrown by a parser for a well-formed value outside the type's bounds. */
  static final class OutOfRange extends IllegalArgumentException {}
}
