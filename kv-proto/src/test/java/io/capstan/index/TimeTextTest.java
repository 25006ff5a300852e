package io.capstan.index;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.capstan.tuple.OrderedText;
import java.time.DateTimeException;
import java.time.Instant;
import java.time.LocalDateTime;
import java.time.OffsetDateTime;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

/** The normalization of times, against the JDK's calendar and the text of tuple keys. */
class TimeTextTest {
  private static final List<ChronoUnit> PRECISIONS =
      List.of(ChronoUnit.NANOS, ChronoUnit.MILLIS, ChronoUnit.SECONDS, ChronoUnit.MINUTES);
  private static final List<String> ZONES =
      List.of("UTC", "Europe/Amsterdam", "America/St_Johns", "Etc/GMT+12", "GMT+05:45");

  @Test
  void everyFormOfAnInstantBecomesItsTextInATupleKey() {
    var random = new Random(1);
    for (int i = 0; i < 10_000; i++) {
      long span = i % 5 == 0 ? 30_000_000_000_000_000L : i % 5 == 1 ? 300_000_000_000L : 1L << 32;
      Instant time =
          Instant.ofEpochSecond(random.nextLong(-span, span), random.nextInt(1_000_000_000))
              .truncatedTo(PRECISIONS.get(i % 4));
      int offset = i % 3 == 0 ? random.nextInt(-64_800, 64_800) : random.nextInt(-72, 72) * 900;
      String expected = OrderedText.INSTANTS.format(time);
      assertEquals(expected, normal(time));
      assertEquals(expected, normal(time.atOffset(ZoneOffset.ofTotalSeconds(offset))));
      assertEquals(expected, normal(time.atZone(ZoneId.of(ZONES.get(random.nextInt(5))))));
      assertEquals(expected, normal(expected));
      assertEquals(expected, normal(time.toString().replace('T', ' ')));
      assertEquals(
          expected.replace("Z", ""), normal(LocalDateTime.ofInstant(time, ZoneOffset.UTC)));
    }
  }

  @Test
  void theExtremesAndTheEdgesOfFourDigitYearsAreTimes() {
    Instant first = Instant.parse("0000-01-01T00:00:00Z");
    Instant end = Instant.parse("+10000-01-01T00:00:00Z");
    for (Instant time :
        List.of(Instant.MIN, first.minusNanos(1), first, end.minusNanos(1), end, Instant.MAX)) {
      assertEquals(OrderedText.INSTANTS.format(time), normal(time));
    }
    for (OffsetDateTime time : List.of(OffsetDateTime.MIN, OffsetDateTime.MAX)) {
      assertEquals(OrderedText.INSTANTS.format(time.toInstant()), normal(time));
    }
  }

  @Test
  void aDateThatDoesNotExistStaysText() {
    for (int year : List.of(0, 1900, 2000, 2024, 2026)) {
      for (int monthAndDay = 0; monthAndDay < 1400; monthAndDay++) {
        String text = "%04d-%02d-%02dT12:00Z".formatted(year, monthAndDay / 100, monthAndDay % 100);
        assertEquals(byJdk(text), normal(text));
      }
    }
  }

  @Test
  void aMutatedTimeIsReadAsTheJdkReadsIt() {
    String time = "2024-02-29T23:59:59.125-03:30";
    // The vectors cover offsets, of which the JDK accepts fewer.
    for (int i = 0; i < time.length() - "03:30".length(); i++) {
      for (char other : "0369 x/é".toCharArray()) {
        String text = time.substring(0, i) + other + time.substring(i + 1);
        assertEquals(byJdk(text.replace("29 23", "29T23")), normal(text));
      }
    }
  }

  private static String byJdk(String text) {
    try {
      return OrderedText.INSTANTS.format(OffsetDateTime.parse(text).toInstant());
    } catch (DateTimeException notATime) {
      return text;
    }
  }

  private static String normal(Object time) {
    return new String(TimeText.normalize(time.toString().getBytes(UTF_8)), UTF_8);
  }
}
