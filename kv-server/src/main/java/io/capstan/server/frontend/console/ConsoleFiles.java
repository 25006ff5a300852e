package io.capstan.server.frontend.console;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The static files of the web console, loaded from the class path. */
final class ConsoleFiles {
  record File(String contentType, String text) {}

  private static final Pattern PATH = Pattern.compile("/console/((?:[a-z]+/)?[a-z-]+\\.([a-z]+))");

  /** The chart library's directory in its WebJar. The version is that of the root POM. */
  private static final String CHARTS = "/META-INF/resources/webjars/uplot/1.6.30/dist/";

  private static final Pattern CHART_PATH =
      Pattern.compile("/console/uplot/(uPlot\\.(?:esm|min)\\.(js|css))");

  /** A line of the page that stands for the markup of one view. */
  private static final Pattern INCLUDE = Pattern.compile("<!-- include \"\\./(\\S+)\" -->");

  private static final Map<String, String> TYPES =
      Map.of(
          "html", "text/html; charset=utf-8",
          "css", "text/css; charset=utf-8",
          "js", "text/javascript; charset=utf-8",
          "svg", "image/svg+xml");

  private ConsoleFiles() {}

  static File page() {
    File frame = required("console.html");
    return new File(
        frame.contentType(),
        INCLUDE
            .matcher(frame.text())
            .replaceAll(line -> Matcher.quoteReplacement(required(line.group(1)).text())));
  }

  static Optional<File> at(String path) {
    return path.equals("/console") || path.equals("/console/console.html")
        ? Optional.of(page())
        : file(path);
  }

  private static File required(String name) {
    return file("/console/" + name)
        .orElseThrow(() -> new IllegalStateException("the console lacks the file " + name));
  }

  private static Optional<File> file(String path) {
    Matcher chart = CHART_PATH.matcher(path);
    if (chart.matches()) {
      return resource(CHARTS + chart.group(1), chart.group(2));
    }
    Matcher own = PATH.matcher(path);
    return own.matches() ? resource("page/" + own.group(1), own.group(2)) : Optional.empty();
  }

  private static Optional<File> resource(String name, String extension) {
    String type = TYPES.get(extension);
    if (type == null) {
      return Optional.empty();
    }
    try (InputStream file = ConsoleFiles.class.getResourceAsStream(name)) {
      return file == null
          ? Optional.empty()
          : Optional.of(new File(type, new String(file.readAllBytes(), UTF_8)));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
