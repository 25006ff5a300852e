package io.capstan.server.config;

import io.capstan.util.SettingText;
import io.capstan.util.SettingsFile;
import io.capstan.util.SettingsFile.Entry;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Consumer;

/** The reader of a node's configuration file. */
final class ConfigFile {
  private static final int BYTES_MAX = 16 << 20;

  private ConfigFile() {}

  /** Returns the values by key. The last of several lines with the same key takes effect. */
  static Map<String, RawSetting> read(Path file, Consumer<String> warnings) {
    Map<String, RawSetting> values = new HashMap<>();
    for (Entry entry : SettingsFile.parse(text(file))) {
      String origin = "%s in %s:%d".formatted(entry.key(), file, entry.line());
      RawSetting earlier = values.put(keyOf(entry, origin), new RawSetting(entry.text(), origin));
      if (earlier != null && !earlier.text().value().equals(entry.text().value())) {
        warnings.accept(
            "%s is a duplicate and overrides %s. Remove one of them."
                .formatted(origin, earlier.origin()));
      }
    }
    return values;
  }

  private static String keyOf(Entry entry, String origin) {
    String key = SettingText.canonicalKey(entry.key());
    if (key.equals(Sources.FILE_KEY)) {
      throw new ConfigException(
          origin + ": a file cannot name another file. Give it with --config=…");
    }
    if (!Settings.byKey().containsKey(key)) {
      refuseOtherFormats(entry, origin);
    }
    Sources.refuseUnknown(key, origin);
    return key;
  }

  private static void refuseOtherFormats(Entry entry, String origin) {
    String line = entry.source();
    if (line.startsWith("[")) {
      throw unsupported(origin, "[sections]");
    }
    if (line.startsWith("{") || line.startsWith("<")) {
      throw unsupported(origin, "JSON and XML");
    }
    if (line.startsWith("- ")
        || (line.startsWith(entry.key() + ":") && entry.text().value().isEmpty())) {
      throw unsupported(origin, "YAML nesting and lists");
    }
  }

  private static ConfigException unsupported(String origin, String syntax) {
    return new ConfigException(
        "%s: %s are not supported. Write one key=value per line, such as raft-port=7500, and separate list items with commas."
            .formatted(origin, syntax));
  }

  private static String text(Path file) {
    if (Files.isDirectory(file)) {
      throw new ConfigException(unreadable(file, "it is a directory"));
    }
    try (InputStream input = Files.newInputStream(file)) {
      String text = SettingsFile.decode(input.readNBytes(BYTES_MAX));
      if (input.read() >= 0) {
        throw new ConfigException(unreadable(file, "it is larger than 16 MiB"));
      }
      if (text.indexOf('\0') >= 0) {
        throw new ConfigException(unreadable(file, "it is binary, or mixes text encodings"));
      }
      return text;
    } catch (NoSuchFileException e) {
      throw new ConfigException(unreadable(file, "it does not exist"), e);
    } catch (AccessDeniedException e) {
      throw new ConfigException(unreadable(file, "permission denied"), e);
    } catch (IOException e) {
      throw new ConfigException(unreadable(file, String.valueOf(e.getMessage())), e);
    }
  }

  private static String unreadable(Path file, String reason) {
    return "The configuration file %s cannot be read: %s. Give a readable file with --config=…"
        .formatted(file.toAbsolutePath(), reason);
  }
}
