package io.capstan.server.frontend.console;

import static java.util.stream.Collectors.toCollection;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class ConsoleFilesTest {
  private static final Path SOURCES =
      Path.of("src/main/resources/io/capstan/server/frontend/console/page");
  private static final Pattern REFERENCE =
      Pattern.compile("[\"']((?:/console|\\.\\.?)/[A-Za-z./-]+)[\"']");

  @Test
  void everyFileThatThePageNeedsIsServedAndNoOther() throws IOException {
    Set<String> found = new TreeSet<>();
    Deque<String> open = new ArrayDeque<>(Set.of("/console/console.html"));
    while (!open.isEmpty()) {
      String path = open.remove();
      if (found.add(path)) {
        String served = text(path);
        REFERENCE
            .matcher(path.contains("/uplot/") ? served : Files.readString(source(path)))
            .results()
            .forEach(match -> open.add(URI.create(path).resolve(match.group(1)).getPath()));
      }
    }
    found.removeIf(path -> path.contains("/uplot/"));
    assertEquals(paths(), found);
    for (String path :
        List.of("/console/", "/console/../AdminHttp.class", "/consoled", "/console/absent.js")) {
      assertEquals(Optional.empty(), ConsoleFiles.at(path), path);
    }
  }

  @Test
  void thePageIncludesItsViews() {
    assertTrue(text("/console").contains("<section id=\"overview\""));
    assertFalse(text("/console").contains("<!-- include"));
  }

  /** Rejects content that the Content-Security-Policy blocks, and APIs that parse markup. */
  @Test
  void filesUseNoInlineCodeExternalUrlsOrMarkupApis() throws IOException {
    String page = text("/console");
    assertFalse(Pattern.compile("<script>|<style|\\son[a-z]+=|\\sstyle=").matcher(page).find());
    Pattern markup =
        Pattern.compile("innerHTML|outerHTML|insertAdjacentHTML|eval\\(|document\\.write");
    for (String path : paths()) {
      assertFalse(markup.matcher(text(path)).find(), path);
      if (path.endsWith(".html") || path.endsWith(".css")) {
        assertFalse(text(path).contains("://"), path);
      }
    }
  }

  private static Set<String> paths() throws IOException {
    try (Stream<Path> files = Files.walk(SOURCES)) {
      return files
          .filter(Files::isRegularFile)
          .map(file -> "/console/" + SOURCES.relativize(file))
          .collect(toCollection(TreeSet::new));
    }
  }

  private static Path source(String path) {
    return SOURCES.resolve(path.substring("/console/".length()));
  }

  private static String text(String path) {
    Optional<ConsoleFiles.File> file = ConsoleFiles.at(path);
    assertTrue(file.isPresent(), path);
    return file.get().text();
  }
}
