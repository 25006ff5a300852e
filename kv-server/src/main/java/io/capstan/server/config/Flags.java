package io.capstan.server.config;

import io.capstan.util.SettingText;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * The command-line parser. It accepts {@code --key=value}, {@code --key value}, and {@code --key}
 * alone, which sets a boolean to true.
 */
final class Flags {
  private static final String DASHES = "--";

  private Flags() {}

  /** Returns the values by key. Throws {@link ConfigException} for an unknown or repeated flag. */
  static Map<String, RawSetting> parse(List<String> arguments) {
    Map<String, RawSetting> given = new HashMap<>();
    int at = 0;
    while (at < arguments.size()) {
      at += read(arguments, at, given);
    }
    return given;
  }

  /** Parses the flag at the given index and returns the number of arguments consumed. */
  private static int read(List<String> arguments, int at, Map<String, RawSetting> given) {
    String argument = arguments.get(at);
    int equals = argument.indexOf('=');
    String flag = equals < 0 ? argument : argument.substring(0, equals);
    String key = keyOf(flag);
    if (equals >= 0) {
      put(given, key, SettingText.ofArgument(argument.substring(equals + 1)));
      return 1;
    }
    boolean valueFollows = at + 1 < arguments.size() && !arguments.get(at + 1).startsWith(DASHES);
    if (valueFollows) {
      put(given, key, SettingText.ofArgument(arguments.get(at + 1)));
      return 2;
    }
    put(given, key, withoutValue(key));
    return 1;
  }

  private static SettingText withoutValue(String key) {
    Setting<?> setting = Settings.byKey().get(key);
    SettingText text = SettingText.ofArgument("true");
    return setting != null && setting.type().name().equals(ValueTypes.bool().name())
        ? text
        : text.withProblem("the value is missing; write --" + key + "=VALUE");
  }

  private static String keyOf(String flag) {
    if (!flag.startsWith(DASHES)) {
      throw new ConfigException(
          "\"%s\" is not a flag. Write --key=value; --help lists the keys.".formatted(flag));
    }
    String key = SettingText.canonicalKey(flag);
    Sources.refuseUnknown(key, flag);
    return key;
  }

  private static void put(Map<String, RawSetting> given, String key, SettingText text) {
    if (given.put(key, new RawSetting(text, DASHES + key)) != null) {
      throw new ConfigException("--%s is given twice. Keep one of them.".formatted(key));
    }
  }
}
