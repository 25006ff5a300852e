package io.capstan.server.frontend.console;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.Map;
import java.util.Optional;

/** The static files of the web console, loaded from the class path. */
final class ConsoleFiles {
  record File(String contentType, String text) {}

  private static final String ROOT = "/console";
  private static final String SCRIPT = "text/javascript; charset=utf-8";
  private static final String STYLE = "text/css; charset=utf-8";
  private static final Map<String, String> TYPES =
      Map.ofEntries(
          Map.entry("console.html", "text/html; charset=utf-8"),
          Map.entry("console.css", STYLE),
          Map.entry("keys.css", STYLE),
          Map.entry("icon.svg", "image/svg+xml"),
          Map.entry("api.js", SCRIPT),
          Map.entry("bytes.js", SCRIPT),
          Map.entry("charts.js", SCRIPT),
          Map.entry("console.js", SCRIPT),
          Map.entry("data.js", SCRIPT),
          Map.entry("dom.js", SCRIPT),
          Map.entry("json.js", SCRIPT),
          Map.entry("keys.js", SCRIPT),
          Map.entry("keyspaces.js", SCRIPT),
          Map.entry("links.js", SCRIPT),
          Map.entry("overview.js", SCRIPT),
          Map.entry("picture.js", SCRIPT),
          Map.entry("playground.js", SCRIPT),
          Map.entry("ring.js", SCRIPT),
          Map.entry("tables.js", SCRIPT),
          Map.entry("traffic.js", SCRIPT),
          Map.entry("value.js", SCRIPT),
          Map.entry("words.js", SCRIPT));

  private ConsoleFiles() {}

  static File page() {
    return read("console.html");
  }

  static Optional<File> at(String path) {
    if (path.equals(ROOT)) {
      return Optional.of(page());
    }
    return path.startsWith(ROOT + "/")
        ? Optional.of(path.substring(ROOT.length() + 1))
            .filter(TYPES::containsKey)
            .map(ConsoleFiles::read)
        : Optional.empty();
  }

  private static File read(String name) {
    try (InputStream file = ConsoleFiles.class.getResourceAsStream("page/" + name)) {
      if (file == null) {
        throw new IllegalStateException("missing class path resource console/" + name);
      }
      return new File(String.valueOf(TYPES.get(name)), new String(file.readAllBytes(), UTF_8));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
