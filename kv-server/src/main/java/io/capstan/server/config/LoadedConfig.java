package io.capstan.server.config;

import io.capstan.server.config.Values.Given;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;

/** A validated configuration, with the effective value and the source of every setting. */
public final class LoadedConfig {
  /** A setting's value in canonical form, and its flag, variable, file and line, or "default". */
  public record Effective(String key, String value, String source) {}

  private final Values values;
  private final ServerConfig config;

  private LoadedConfig(Values values) {
    this.values = values;
    this.config = ServerConfig.of(values);
  }

  /**
   * Loads the configuration from the flags, the CAPSTAN_ environment variables and the file, in
   * this order of precedence. Writes nothing.
   *
   * @param warnings receives a message for each value that is accepted but may be a mistake
   * @throws ConfigException if the configuration is invalid
   */
  public static LoadedConfig load(
      List<String> arguments,
      Map<String, String> environment,
      Path workingDirectory,
      Consumer<String> warnings) {
    var paths = new PathSettings(workingDirectory, environment, warnings);
    Map<String, RawSetting> written = new Sources(paths, warnings).merge(Flags.parse(arguments));
    Map<String, Given> given = new Interpreter(paths, warnings).interpret(written);
    return new LoadedConfig(Values.of(given));
  }

  public ServerConfig config() {
    return config;
  }

  /** Returns all settings in the order of the help text. */
  public List<Effective> settings() {
    return Settings.all()
        .map(setting ->
            new Effective(setting.key(), values.canonical(setting), values.origin(setting)))
        .toList();
  }
}
