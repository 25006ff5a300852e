package io.capstan.server.config;

import java.util.Locale;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The declaration of a configuration setting.
 *
 * @param key lowercase words joined by dashes, unique in {@link Settings}
 * @param type parses and validates the value
 * @param defaultText the default as an operator would write it, or null if the setting is required
 * @param doc a one-line description
 * @param reason the rationale for the default
 */
public record Setting<T>(
    String key, ValueType<T> type, @Nullable String defaultText, String doc, String reason) {
  private static final String ENVIRONMENT_PREFIX = "CAPSTAN_";

  static <T> Setting<T> required(String key, ValueType<T> type, String doc, String reason) {
    return new Setting<>(key, type, null, doc, reason);
  }

  static <T> Setting<T> of(
      String key, ValueType<T> type, String defaultText, String doc, String reason) {
    return new Setting<>(key, type, defaultText, doc, reason);
  }

  public String flag() {
    return "--" + key;
  }

  public String variable() {
    return ENVIRONMENT_PREFIX + key.toUpperCase(Locale.ROOT).replace('-', '_');
  }

  /** Returns the key, possibly unknown, that a variable sets; empty without the CAPSTAN_ prefix. */
  static Optional<String> keyOfVariable(String variable) {
    if (!variable.startsWith(ENVIRONMENT_PREFIX)) {
      return Optional.empty();
    }
    String name = variable.substring(ENVIRONMENT_PREFIX.length());
    return Optional.of(name.toLowerCase(Locale.ROOT).replace('_', '-'));
  }
}
