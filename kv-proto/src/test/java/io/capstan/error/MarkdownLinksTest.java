package io.capstan.error;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Checks that the relative links of the manual and the top-level pages resolve. */
class MarkdownLinksTest {
  private static final Path REPOSITORY = Path.of("..");
  private static final Pattern FENCED_CODE = Pattern.compile("(?ms)^```.*?^```");
  private static final Pattern HEADING = Pattern.compile("(?m)^#+ (.*)");
  private static final Pattern RELATIVE_LINK =
      Pattern.compile("]\\((?![a-z]+:)(?<link>(?<file>[^)#\\s]*)#?(?<anchor>[^)\\s]*))\\)");

  @Test
  void allLinksAndAnchorsResolve() throws IOException {
    List<Path> pages;
    try (Stream<Path> topLevel = Files.list(REPOSITORY);
        Stream<Path> manual = Files.walk(REPOSITORY.resolve("docs"))) {
      pages = Stream.concat(topLevel, manual).filter(MarkdownLinksTest::isMarkdown).toList();
    }
    assertTrue(pages.contains(REPOSITORY.resolve("README.md")));

    List<String> broken = new ArrayList<>();
    for (Path page : pages) {
      brokenLinks(page).forEach(link -> broken.add(page + " links to " + link));
    }
    assertEquals(List.of(), broken);
  }

  @Test
  void reportsMissingFilesAndHeadings(@TempDir Path directory) throws IOException {
    Path page = directory.resolve("page.md");
    Files.writeString(
        page,
        """
        # The `result.json` file
        [a](page.md) [b](#the-resultjson-file) [c](https://example.com/#top)
        [d](missing.md) [e](page.md#missing) [f](#comment)
        ```
        # comment
        [g](ignored.md)
        ```
        """);

    assertEquals(List.of("missing.md", "page.md#missing", "#comment"), brokenLinks(page));
  }

  private static List<String> brokenLinks(Path page) throws IOException {
    List<String> broken = new ArrayList<>();
    Matcher link = RELATIVE_LINK.matcher(prose(page));
    while (link.find()) {
      Path target = link.group("file").isEmpty() ? page : page.resolveSibling(link.group("file"));
      String anchor = link.group("anchor");
      if (!Files.exists(target)
          || (!anchor.isEmpty() && isMarkdown(target) && !anchors(target).contains(anchor))) {
        broken.add(link.group("link"));
      }
    }
    return broken;
  }

  /** Returns GitHub's anchors for the headings, without the numbered ones for repeated headings. */
  private static List<String> anchors(Path page) throws IOException {
    return HEADING
        .matcher(prose(page))
        .results()
        .map(heading -> heading.group(1).toLowerCase(Locale.ROOT))
        .map(title -> title.replaceAll("(?U)[^\\w -]", "").replace(' ', '-'))
        .toList();
  }

  private static String prose(Path page) throws IOException {
    return FENCED_CODE.matcher(Files.readString(page)).replaceAll("");
  }

  private static boolean isMarkdown(Path file) {
    return file.toString().endsWith(".md");
  }
}
