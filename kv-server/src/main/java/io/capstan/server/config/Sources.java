package io.capstan.server.config;

import io.capstan.util.SettingText;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** The merger of the configuration sources: flags override the environment, then the file. */
record Sources(PathSettings paths, Consumer<String> warnings) {
  /** The optional file that is read from the working directory if no other file is named. */
  static final String DEFAULT_FILE = "capstan.properties";

  /** The key that names the file. It is not a setting, because the file cannot set it. */
  static final String FILE_KEY = "config";

  /** Merges all sources. Throws {@link ConfigException} for an unknown key or unreadable file. */
  Map<String, RawSetting> merge(Map<String, RawSetting> flags) {
    Map<String, RawSetting> aboveFile = variables();
    aboveFile.putAll(flags);
    Map<String, RawSetting> merged = new TreeMap<>(file(aboveFile.remove(FILE_KEY)));
    String directory = NodeConfig.DIRECTORY.key();
    warnIfOverridden(merged.get(directory), aboveFile.get(directory));
    merged.putAll(aboveFile);
    return merged;
  }

  /** Warns of an ignored line, since the systemd unit and the image set the directory unseen. */
  private void warnIfOverridden(@Nullable RawSetting inFile, @Nullable RawSetting above) {
    if (inFile != null && above != null && !inFile.text().value().equals(above.text().value())) {
      warnings.accept(
          "%s has no effect, because %s overrides it with [%s]."
              .formatted(inFile.origin(), above.origin(), above.text().value()));
    }
  }

  private Map<String, RawSetting> variables() {
    Map<String, RawSetting> given = new HashMap<>();
    for (Map.Entry<String, String> variable : paths.environment().entrySet()) {
      String name = variable.getKey();
      Optional<String> key = Setting.keyOfVariable(name);
      if (key.isPresent()) {
        refuseUnknown(key.get(), name);
        given.put(key.get(), new RawSetting(SettingText.ofVariable(variable.getValue()), name));
      } else if (name.toLowerCase(Locale.ROOT).contains("capstan")) {
        Setting<?> meant = Settings.byKey().get(SettingText.canonicalKey(name));
        if (meant != null) {
          warnings.accept(
              "The variable %s has no effect. Rename it to %s.".formatted(name, meant.variable()));
        }
      }
    }
    return given;
  }

  private Map<String, RawSetting> file(@Nullable RawSetting named) {
    if (named == null) {
      Path file = paths.workingDirectory().resolve(DEFAULT_FILE);
      return Files.exists(file) ? ConfigFile.read(file, warnings) : Map.of();
    }
    try {
      return ConfigFile.read(paths.workingDirectory().resolve(paths.file(named).text()), warnings);
    } catch (InvalidPathException e) {
      throw named.refusal(ValueTypes.UNENCODABLE_PATH);
    }
  }

  /** Rejects an unknown key, suggesting the closest known one. */
  static void refuseUnknown(String key, String origin) {
    if (key.equals(FILE_KEY) || Settings.byKey().containsKey(key)) {
      return;
    }
    String advice = Settings.suggestion(key).orElse("--help lists all settings.");
    throw new ConfigException("%s: there is no setting %s; %s".formatted(origin, key, advice));
  }
}
