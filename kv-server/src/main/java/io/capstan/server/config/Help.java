package io.capstan.server.config;

import java.util.List;

/** The {@code --help} text, generated from the settings registry. */
public final class Help {
  private static final String INTRODUCTION =
      """
      capstan-server: one node of a Capstan cluster.

      Each setting is a flag (--port=7400), an environment variable (CAPSTAN_PORT=7400) or a line
      in capstan.properties (port=7400); flags take precedence, then variables. --config=FILE names another file.

      --check validates the settings, data directory, listen address and certificates, and prints
      each value with its source. It starts and writes nothing. Add --json for one JSON object.

      Exit codes: 1 the node failed; 2 the configuration must be corrected, so do not restart.

      A cluster of one, for trying things out:
        kv server --cluster-id=demo --node-id=n1 --initial-nodes=n1=127.0.0.1:7400
      """;

  private Help() {}

  public static boolean isWanted(List<String> arguments) {
    return arguments.contains("--help") || arguments.contains("-h");
  }

  /** Returns the help text. Every line ends with a line feed. */
  public static String text() {
    StringBuilder text = new StringBuilder(INTRODUCTION);
    for (Section section : Settings.SECTIONS) {
      text.append('\n').append(section.title()).append(":\n");
      section.settings().forEach(setting -> append(text, setting));
    }
    return text.toString();
  }

  private static void append(StringBuilder text, Setting<?> setting) {
    text.append("  %s  (%s)\n".formatted(usage(setting), setting.type().allowed()));
    text.append("      ").append(setting.doc()).append('\n');
  }

  private static String usage(Setting<?> setting) {
    String text = setting.defaultText();
    return setting.flag() + (text == null ? "=… (required)" : "=" + text);
  }
}
