package io.capstan.server.config;

import java.util.function.Function;

/**
 * The type of a setting, which parses and validates its text.
 *
 * @param name the type's name in messages and documentation, such as {@code duration}
 * @param allowed a description of the accepted values, such as {@code 50ms to 1min}
 * @param parser converts text to a value; throws IllegalArgumentException for invalid text
 */
public record ValueType<T>(String name, String allowed, Function<String, T> parser) {
  /** Parses a value, or throws an {@link IllegalArgumentException} that names the allowed ones. */
  public T parse(String text) {
    try {
      return parser.apply(text.strip());
    } catch (IllegalArgumentException e) {
      throw new IllegalArgumentException(
          "\"%s\" is not a %s; allowed: %s".formatted(text, name, allowed), e);
    }
  }
}
