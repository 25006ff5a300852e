package io.capstan.jepsen.junit;

import java.util.LinkedHashMap;
import java.util.Map;

/** A parser for the settings of a {@link CapstanCluster} annotation. */
final class Settings {
  private Settings() {}

  /** Parses {@code key=value} strings. Throws {@link IllegalArgumentException} for others. */
  static Map<String, String> of(String... texts) {
    Map<String, String> settings = new LinkedHashMap<>();
    for (String text : texts) {
      int equals = text.indexOf('=');
      if (equals < 1) {
        throw new IllegalArgumentException("a setting is written key=value, not \"" + text + "\"");
      }
      settings.put(text.substring(0, equals), text.substring(equals + 1));
    }
    return settings;
  }
}
