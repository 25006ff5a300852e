package io.capstan.server.frontend.console;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

class ConsoleFilesTest {
  private static final Pattern REFERENCE = Pattern.compile("[\"'](?:/console/|\\./)([a-z.]+)[\"']");

  private static final Set<String> FILES =
      Set.of(
          "api.js",
          "bytes.js",
          "charts.js",
          "console.css",
          "console.html",
          "console.js",
          "data.js",
          "dom.js",
          "icon.svg",
          "json.js",
          "keys.css",
          "keys.js",
          "keyspaces.js",
          "links.js",
          "overview.js",
          "picture.js",
          "playground.js",
          "ring.js",
          "tables.js",
          "traffic.js",
          "value.js",
          "words.js");

  @Test
  void everyFileThatThePageNeedsIsServedAndNoOther() {
    Set<String> found = new TreeSet<>();
    Deque<String> open = new ArrayDeque<>(Set.of("console.html"));
    while (!open.isEmpty()) {
      String name = open.remove();
      if (found.add(name)) {
        REFERENCE.matcher(text(name)).results().forEach(match -> open.add(match.group(1)));
      }
    }
    assertEquals(FILES, found);
    for (String path : new String[] {"/console/", "/console/../AdminHttp.class", "/consoled"}) {
      assertEquals(Optional.empty(), ConsoleFiles.at(path), path);
    }
  }

  /** Rejects content that the Content-Security-Policy blocks, and APIs that parse markup. */
  @Test
  void filesUseNoInlineCodeExternalUrlsOrMarkupApis() {
    String page = text("console.html");
    assertFalse(Pattern.compile("<script>|<style|\\son[a-z]+=|\\sstyle=").matcher(page).find());
    for (String name : new String[] {"console.html", "console.css", "keys.css"}) {
      assertFalse(text(name).contains("://"), name);
    }
    for (String name : FILES) {
      String script = text(name);
      assertFalse(
          Pattern.compile("innerHTML|outerHTML|insertAdjacentHTML|eval\\(|document\\.write")
              .matcher(script)
              .find(),
          name);
    }
  }

  private static String text(String name) {
    Optional<ConsoleFiles.File> file = ConsoleFiles.at("/console/" + name);
    assertTrue(file.isPresent(), name);
    return file.get().text();
  }
}
