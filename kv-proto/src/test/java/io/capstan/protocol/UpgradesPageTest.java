package io.capstan.protocol;

import static java.util.stream.Collectors.joining;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.capstan.testing.GeneratedPage;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Keeps the restrictions in the manual's upgrade notes equal to {@link Feature}. */
@Tag(GeneratedPage.TAG)
class UpgradesPageTest {
  private static final String BEGIN = "<!-- Generated from io.capstan.protocol.Feature. -->\n\n";
  private static final String END = "\n<!-- End of the generated list. -->";

  @Test
  void thePageOfEachReleaseListsTheFeaturesThatItLacks() throws IOException {
    for (int release :
        Stream.of(Feature.values()).map(Feature::lastReleaseWithout).distinct().toList()) {
      checkPage(release);
    }
  }

  @Test
  void theLatestFormatIsThatOfTheNewestFeature() {
    assertEquals(
        Feature.LATEST_FORMAT,
        Stream.of(Feature.values()).mapToInt(Feature::format).max().orElseThrow());
  }

  private static void checkPage(int release) throws IOException {
    Path path = Path.of("../docs/operations/upgrade-from-release-%d.md".formatted(release));
    String page = Files.readString(path);
    String expected =
        page.substring(0, page.indexOf(BEGIN))
            + BEGIN
            + restrictions(release)
            + page.substring(page.indexOf(END));
    GeneratedPage.checkFile(path, expected);
  }

  private static String restrictions(int release) {
    return Stream.of(Feature.values())
        .filter(feature -> feature.lastReleaseWithout() == release)
        .map(feature -> "- " + feature.restriction() + "\n")
        .collect(joining());
  }
}
