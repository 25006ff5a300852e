package io.capstan.client.shell.output;

import io.capstan.util.SettingText;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;

/** The parser for paths that no shell has expanded, as in {@code --dir=~/kv} or an env file. */
public final class UserPaths {
  private UserPaths() {}

  /** Removes enclosing quotes and expands {@code ~/}, unless the path exists as written. */
  public static Path parse(String written, Map<String, String> environment) {
    return choose(written, SettingText.ofArgument(written), environment);
  }

  /** Like {@link #parse}, but also removes a trailing comment, as in a variable or a setting. */
  public static Path parseVariable(String written, Map<String, String> environment) {
    return choose(written, SettingText.ofVariable(written), environment);
  }

  private static Path choose(String written, SettingText text, Map<String, String> environment) {
    Path literal = Path.of(written);
    // "disk #2" is a name, as is a path that starts with the marker.
    boolean commented = !text.value().isEmpty() && text.comment().matches("(#|;|//)\\s[^/]*");
    boolean unexpanded = text.quoted() || commented || written.startsWith("~/");
    return unexpanded && !Files.exists(literal) ? Path.of(text.withHome(environment)) : literal;
  }
}
