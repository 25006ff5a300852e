package io.capstan.docs;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.capstan.limits.Limits;
import io.capstan.testing.GeneratedPage;
import java.io.IOException;
import java.lang.reflect.Field;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Keeps {@code docs/reference/limits.md} in sync with the constants that enforce the limits. Its
 * template names each as {@code {{UNIT CLASS#FIELD}}}, where the class is relative to io.capstan.
 * Reflection reads the constants, so that they can stay private.
 */
@Tag(GeneratedPage.TAG)
class LimitsPageTest {
  private static final Path TEMPLATE = Path.of("src/test/resources/limits.md.in");
  private static final Pattern PLACEHOLDER = Pattern.compile("\\{\\{(\\w+) ([\\w.]+)#(\\w+)}}");

  private record Unit(long size, String one, String many) {}

  private static final List<Unit> BYTES =
      List.of(
          new Unit(1L << 40, "TiB", "TiB"),
          new Unit(1 << 30, "GiB", "GiB"),
          new Unit(1 << 20, "MiB", "MiB"),
          new Unit(1 << 10, "KiB", "KiB"),
          new Unit(1, "byte", "bytes"));
  private static final List<Unit> MILLIS =
      List.of(
          new Unit(86_400_000, "day", "days"),
          new Unit(3_600_000, "hour", "hours"),
          new Unit(60_000, "minute", "minutes"),
          new Unit(1_000, "second", "seconds"),
          new Unit(1, "ms", "ms"));

  @Test
  void thePageShowsTheValuesOfTheConstants() throws IOException {
    GeneratedPage.check(
        "limits.md",
        PLACEHOLDER
            .matcher(Files.readString(TEMPLATE))
            .replaceAll(match -> format(match.group(1), constant(match.group(2), match.group(3)))));
  }

  @Test
  void theTemplateNamesEveryPublishedLimit() throws IOException {
    String template = Files.readString(TEMPLATE);
    assertEquals(
        List.of(),
        Stream.of(Limits.class.getFields())
            .map(Field::getName)
            .filter(name -> !template.contains(" limits.Limits#" + name + "}}"))
            .toList());
  }

  @Test
  void theLimitOfPreviousValuesIsAmongThoseOfBatches() throws IOException {
    String template = Files.readString(TEMPLATE);
    int heading = template.lastIndexOf("\n## ", template.indexOf("#PREVIOUS_BYTES_MAX"));
    assertEquals(
        "## Batches and transactions",
        template.substring(heading + 1).lines().findFirst().orElseThrow());
  }

  /** Returns a constant's value, which for a duration is in milliseconds. */
  private static long constant(String className, String name) {
    try {
      Field field = Class.forName("io.capstan." + className).getDeclaredField(name);
      field.setAccessible(true);
      return field.get(null) instanceof Duration time ? time.toMillis() : field.getLong(null);
    } catch (ReflectiveOperationException e) {
      throw new IllegalArgumentException(TEMPLATE + " names " + className + "#" + name, e);
    }
  }

  private static String format(String unit, long value) {
    return switch (unit) {
      case "count" -> String.format(Locale.ROOT, "%,d", value);
      case "bytes" -> inLargestUnit(value, BYTES);
      case "time" -> inLargestUnit(value, MILLIS);
      default -> throw new IllegalArgumentException(TEMPLATE + " has the unknown unit " + unit);
    };
  }

  private static String inLargestUnit(long value, List<Unit> units) {
    Unit unit = units.stream().filter(each -> value % each.size() == 0).findFirst().orElseThrow();
    long amount = value / unit.size();
    return format("count", amount) + " " + (amount == 1 ? unit.one() : unit.many());
  }
}
