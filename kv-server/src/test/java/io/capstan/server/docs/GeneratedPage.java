package io.capstan.server.docs;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * A page under docs/ that is generated from the code. With {@code -Dcapstan.regenerate=true} the
 * page is written; otherwise an outdated page fails the test, which prints the command to run.
 */
public final class GeneratedPage {
  private static final String NOTE = "<!-- Generated from the code; to rewrite it: %s -->\n\n";

  private GeneratedPage() {}

  /**
   * Compares or writes a page.
   *
   * @param name the file name in docs/reference
   * @param text the expected content
   * @param test the calling test, which the regeneration command names
   */
  public static void check(String name, String text, Class<?> test) {
    Path page = repository().resolve("docs/reference").resolve(name);
    checkFile(page, NOTE.formatted(command(test)) + text, test);
  }

  /** Compares or writes a file of any kind, and adds no note to it. */
  static void checkFile(Path page, String expected, Class<?> test) {
    if (Boolean.getBoolean("capstan.regenerate")) {
      write(page, expected);
    }
    assertEquals(expected, read(page), () -> page + " is out of date; run: " + command(test));
  }

  private static String command(Class<?> test) {
    return "./mvnw -q -pl kv-server -am test -Dtest=%s -Dcapstan.regenerate=true"
            .formatted(test.getSimpleName())
        + " -Dsurefire.failIfNoSpecifiedTests=false";
  }

  private static Path repository() {
    Path directory = Path.of("").toAbsolutePath();
    while (!Files.exists(directory.resolve("mvnw"))) {
      Path parent = directory.getParent();
      if (parent == null) {
        throw new AssertionError("no directory above the working directory holds mvnw");
      }
      directory = parent;
    }
    return directory;
  }

  private static String read(Path page) {
    try {
      return Files.exists(page) ? Files.readString(page) : "";
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static void write(Path page, String text) {
    try {
      Files.createDirectories(page.getParent());
      Files.writeString(page, text);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
