package io.capstan.protocol;

import static java.util.stream.Collectors.groupingBy;
import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Keeps the manual's list of upgrade restrictions equal to {@link Feature}. */
class UpgradesPageTest {
  private static final Path PAGE = Path.of("../docs/operations/upgrades.md");
  private static final String BEGIN = "<!-- Generated from io.capstan.protocol.Feature. -->\n";
  private static final String END = "\n<!-- End of the generated list. -->";

  @Test
  void thePageListsTheRestrictionOfEveryFeature() throws IOException {
    String page = Files.readString(PAGE);
    String expected =
        page.substring(0, page.indexOf(BEGIN))
            + BEGIN
            + restrictions()
            + page.substring(page.indexOf(END));
    if (Boolean.getBoolean("capstan.regenerate")) {
      Files.writeString(PAGE, expected);
    }
    assertEquals(
        expected,
        Files.readString(PAGE),
        "run: ./mvnw -pl kv-proto test -Dtest=UpgradesPageTest -Dcapstan.regenerate=true");
  }

  @Test
  void theLatestFormatIsThatOfTheNewestFeature() {
    assertEquals(
        Feature.LATEST_FORMAT,
        Stream.of(Feature.values()).mapToInt(Feature::format).max().orElseThrow());
  }

  private static String restrictions() {
    StringBuilder text = new StringBuilder();
    new TreeMap<>(Stream.of(Feature.values()).collect(groupingBy(Feature::lastReleaseWithout)))
        .descendingMap()
        .forEach(
            (release, features) -> {
              text.append("\nAfter an upgrade from release ").append(release);
              text.append(release == 1 ? ":\n\n" : " or earlier:\n\n");
              features.forEach(each -> text.append("- ").append(each.restriction()).append('\n'));
            });
    return text.toString();
  }
}
