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
    SettingText text = SettingText.ofArgument(written);
    Path literal = Path.of(written);
    boolean unexpanded = text.quoted() || written.startsWith("~/");
    return unexpanded && !Files.exists(literal) ? Path.of(text.withHome(environment)) : literal;
  }
}
