package io.capstan.testing;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertIterableEquals;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;

/**
 * The comparison of the manual's generated pages with the code. An outdated page fails the calling
 * test. With {@code -Dcapstan.regenerate=true}, the page is rewritten instead.
 */
public final class GeneratedPage {
  /** The tag of every test that generates a page. One command selects them all by this tag. */
  public static final String TAG = "generated";

  private static final String COMMAND =
      "./mvnw -q -pl deploy -am test -Dtest.only=" + TAG + " -Dcapstan.regenerate=true";
  private static final String NOTE =
      "\n\n<!-- Generated from the code. To update: " + COMMAND + " -->";
  private static final boolean REGENERATE = Boolean.getBoolean("capstan.regenerate");
  private static final Path REFERENCE = inRepository("docs/reference");

  private GeneratedPage() {}

  /** Checks a page of docs/reference. A note after its title says how to regenerate it. */
  public static void check(String name, String text) {
    int titleEnd = text.indexOf('\n');
    String page = text.substring(0, titleEnd) + NOTE + text.substring(titleEnd);
    checkFile(REFERENCE.resolve(name), page.stripTrailing() + "\n");
  }

  /** Checks that a directory of docs/reference has exactly these pages, keyed by file name. */
  public static void checkDirectory(String directory, Map<String, String> pages) {
    pages.forEach((name, text) -> check(directory + "/" + name, text));
    try {
      if (REGENERATE) {
        for (Path page : obsoletePages(directory, pages.keySet())) {
          Files.delete(page);
        }
      }
      assertEquals(
          List.of(), obsoletePages(directory, pages.keySet()), "obsolete pages; run: " + COMMAND);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Checks a file of any kind, and adds no note to it. */
  public static void checkFile(Path file, String expected) {
    try {
      if (REGENERATE && !read(file).equals(expected)) {
        Files.createDirectories(file.getParent());
        Files.writeString(file, expected);
      }
      assertIterableEquals(
          List.of(expected.split("\n", -1)),
          List.of(read(file).split("\n", -1)),
          file + " is out of date; run: " + COMMAND);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Resolves a path against the root of the repository. */
  public static Path inRepository(String path) {
    for (Path root = Path.of("").toAbsolutePath(); root != null; root = root.getParent()) {
      if (Files.exists(root.resolve("mvnw"))) {
        return root.resolve(path);
      }
    }
    throw new AssertionError("no directory above the working directory holds mvnw");
  }

  private static List<Path> obsoletePages(String directory, Set<String> names) throws IOException {
    try (Stream<Path> files = Files.list(REFERENCE.resolve(directory))) {
      return files
          .filter(file -> file.toString().endsWith(".md"))
          .filter(file -> !names.contains(file.getFileName().toString()))
          .toList();
    }
  }

  private static String read(Path file) throws IOException {
    return Files.exists(file) ? Files.readString(file) : "";
  }
}
