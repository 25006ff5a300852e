package io.capstan.server.config;

import io.capstan.server.config.Values.Given;
import io.capstan.util.SettingText;

/** A value as an operator wrote it, and the flag, variable, or file and line that supplied it. */
record RawSetting(SettingText text, String origin) {
  /** Returns the value without its quotes and comment. */
  Given intended() {
    return new Given(text.value(), origin);
  }

  /** Returns the value as releases 1 and 2 read it. */
  Given literal() {
    return new Given(text.literal(), origin);
  }

  ConfigException refusal(String problem) {
    return new ConfigException("%s: %s.".formatted(origin, problem));
  }
}
