package io.capstan.server.config;

import io.capstan.server.config.Values.Given;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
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
        .map(setting -> new Effective(setting.key(), canonical(setting), values.origin(setting)))
        .toList();
  }

  private String canonical(Setting<?> setting) {
    return canonical(values.get(setting), values.text(setting));
  }

  /** Formats a value, or returns its written form if that leaves no room for interpretation. */
  private static String canonical(Object value, String written) {
    if (value instanceof Optional<?> optional) {
      return optional.map(present -> canonical(present, written)).orElse(written.strip());
    }
    if (value instanceof Path path) {
      return path.toAbsolutePath().toString();
    }
    if (value instanceof Duration duration) {
      return scaled(duration.toMillis(), List.of("ms", "s", "min", "h"), 1000, 60, 60);
    }
    if (value instanceof Long bytes) {
      return scaled(bytes, List.of("B", "KiB", "MiB", "GiB", "TiB"), 1024, 1024, 1024, 1024);
    }
    if (value instanceof Enum<?> choice) {
      return ValueTypes.spelled(choice);
    }
    if (value instanceof URI url && url.getRawUserInfo() != null) {
      return written.replace(url.getRawUserInfo() + "@", "***@");
    }
    return value instanceof Boolean ? value.toString() : written;
  }

  /** Returns the amount in the largest unit that divides it. */
  private static String scaled(long amount, List<String> units, int... steps) {
    long number = amount;
    int unit = 0;
    while (number != 0 && unit < steps.length && number % steps[unit] == 0) {
      number /= steps[unit++];
    }
    return number == 0 ? "0" : number + units.get(unit);
  }
}
