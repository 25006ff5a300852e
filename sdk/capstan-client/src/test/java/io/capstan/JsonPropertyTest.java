package io.capstan;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import com.fasterxml.jackson.annotation.JsonAnyGetter;
import com.fasterxml.jackson.annotation.JsonAnySetter;
import com.fasterxml.jackson.annotation.JsonFormat;
import com.fasterxml.jackson.annotation.JsonSubTypes;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.capstan.internal.sdk.json.TimeFormat;
import java.io.IOException;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.sql.Timestamp;
import java.time.DayOfWeek;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.time.Month;
import java.time.MonthDay;
import java.time.OffsetDateTime;
import java.time.OffsetTime;
import java.time.Period;
import java.time.Year;
import java.time.YearMonth;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.ZonedDateTime;
import java.util.Calendar;
import java.util.Date;
import java.util.GregorianCalendar;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import tools.jackson.databind.cfg.DateTimeFeature;
import tools.jackson.databind.json.JsonMapper;

/** Generated values through {@link Codec#json} on each class path. */
class JsonPropertyTest {
  private static final int SEEDS = Integer.getInteger("capstan.rounds", 40);

  /** A mapper of release 4, like the next. */
  private static final ObjectMapper WITH_TIME_MODULE = new ObjectMapper().findAndRegisterModules();

  private static final JsonMapper JACKSON_3 =
      JsonMapper.builderWithJackson2Defaults()
          .disable(
              DateTimeFeature.WRITE_DATES_AS_TIMESTAMPS,
              DateTimeFeature.WRITE_DURATIONS_AS_TIMESTAMPS,
              DateTimeFeature.ADJUST_DATES_TO_CONTEXT_TIME_ZONE)
          .enable(DateTimeFeature.WRITE_DATES_WITH_ZONE_ID)
          .build();

  record Dates(Date date, Map<Date, String> names) {}

  record Precise(Timestamp stamp, Calendar calendar) {}

  record Mixed(Times times, Keys keys, Dates dates) {}

  record Times(
      Instant instant,
      Duration duration,
      ZonedDateTime zoned,
      OffsetDateTime offset,
      OffsetTime offsetTime,
      LocalDate day,
      LocalDateTime local,
      LocalTime time,
      Year year,
      Month month,
      MonthDay monthDay,
      YearMonth yearMonth,
      DayOfWeek weekday,
      Period period,
      ZoneId zone,
      ZoneOffset zoneOffset) {}

  record Keys(
      Map<ZonedDateTime, Map<OffsetDateTime, Map<OffsetTime, Map<Instant, Duration>>>> instants,
      Map<LocalDate, Map<LocalDateTime, Map<LocalTime, Map<Duration, Map<Period, Long>>>>> locals,
      Map<Year, Map<YearMonth, Map<Month, Map<MonthDay, Map<ZoneId, Map<ZoneOffset, Long>>>>>>
          parts,
      Map<BigDecimal, Map<Double, Map<UUID, String>>> others) {}

  record Numbers(Long large, Double fraction, Float single, BigDecimal decimal, BigInteger huge) {}

  record All(
      Times times,
      Keys keys,
      List<Numbers> numbers,
      Optional<List<Instant>> maybe,
      OptionalLong count) {}

  /** A class that has lost most fields of {@link All}, and keeps them. */
  public static class Older {
    private final Map<String, Object> others = new LinkedHashMap<>();

    @JsonAnySetter
    public void set(String name, Object value) {
      others.put(name, value);
    }

    @JsonAnyGetter
    public Map<String, Object> others() {
      return others;
    }
  }

  @JsonTypeInfo(use = JsonTypeInfo.Id.NAME)
  @JsonSubTypes(@JsonSubTypes.Type(value = Loose.class, name = "loose"))
  interface Event {}

  record Loose(Object any, Number number, Map<String, Object> map) implements Event {}

  record Formatted(@JsonFormat(pattern = "dd.MM.yyyy") LocalDate day) {}

  record Tagged(@JsonTypeInfo(use = JsonTypeInfo.Id.CLASS) Object value) {}

  @ParameterizedTest
  @EnumSource
  void aValueHasOneStoredFormAndComesBackAsItWasPut(JacksonClassPath path) {
    Codec<All> codec = path.json(All.class);
    Codec<All> reference = JacksonClassPath.JACKSON_2.json(All.class);
    for (int seed = 0; seed < SEEDS; seed++) {
      All value = new RandomValues(seed).of(All.class);
      byte[] row = codec.encode(value);
      assertEquals(value, codec.decode(row), "seed " + seed);
      assertEquals(text(reference.encode(value)), text(row), "seed " + seed);
      assertEquals(text(row), rewrite(path.json(Older.class), text(row)), "seed " + seed);
    }
  }

  @ParameterizedTest
  @EnumSource(mode = EnumSource.Mode.EXCLUDE, names = "MILLIS_MODULE")
  void theTimesOfRelease4AreRead(JacksonClassPath path) throws IOException {
    Codec<Times> codec = path.json(Times.class);
    for (int seed = 0; seed < SEEDS; seed++) {
      Times utc = new RandomValues(seed).inUtc().of(Times.class);
      assertEquals(utc, codec.decode(WITH_TIME_MODULE.writeValueAsBytes(utc)), "seed " + seed);
      Times zoned = new RandomValues(seed).of(Times.class);
      assertEquals(zoned, codec.decode(JACKSON_3.writeValueAsBytes(zoned)), "seed " + seed);
    }
  }

  @Test
  void keysKeepTheBytesOfRelease4() throws IOException {
    for (int seed = 0; seed < SEEDS; seed++) {
      Mixed key = new RandomValues(seed).of(Mixed.class);
      assertEquals(
          text(WITH_TIME_MODULE.writeValueAsBytes(key)),
          text(JacksonClassPath.TIME_MODULE.keys(Mixed.class).encode(key)));
      assertEquals(
          text(JACKSON_3.writeValueAsBytes(key)),
          text(JacksonClassPath.JACKSON_3.keys(Mixed.class).encode(key)));
    }
  }

  @Test
  void release4ReadsTheNewRows() throws IOException {
    for (int seed = 0; seed < SEEDS; seed++) {
      Times utc = new RandomValues(seed).inUtc().of(Times.class);
      byte[] row = Codec.json(Times.class).encode(utc);
      assertEquals(utc, WITH_TIME_MODULE.readValue(row, Times.class), "seed " + seed);
      assertEquals(utc, JACKSON_3.readValue(row, Times.class), "seed " + seed);
    }
  }

  @ParameterizedTest
  @EnumSource
  void datesKeepTheFormsOfRelease4(JacksonClassPath path) throws IOException {
    Codec<Dates> codec = path.json(Dates.class);
    for (int seed = 0; seed < SEEDS; seed++) {
      Dates dates = new RandomValues(seed).of(Dates.class);
      String millis = text(WITH_TIME_MODULE.writeValueAsBytes(dates));
      String iso = text(JACKSON_3.writeValueAsBytes(dates));
      assertEquals(path == JacksonClassPath.JACKSON_3 ? iso : millis, text(codec.encode(dates)));
      assertEquals(dates, codec.decode(millis.getBytes(UTF_8)));
      assertEquals(dates, codec.decode(iso.getBytes(UTF_8)));
    }
  }

  @ParameterizedTest
  @EnumSource
  void aTimestampKeepsItsNanosecondsAndACalendarItsOffset(JacksonClassPath path)
      throws IOException {
    Codec<Precise> codec = path.json(Precise.class);
    for (String text :
        List.of(
            "2027-03-01T00:30:00.123456789+01:00",
            "1969-12-31T23:59:58.000001-03:30",
            "2027-03-01T00:30+05:45",
            "2027-03-01T00:30Z")) {
      ZonedDateTime time = ZonedDateTime.parse(text);
      Precise put = new Precise(Timestamp.from(time.toInstant()), GregorianCalendar.from(time));
      byte[] row = codec.encode(put);
      Precise read = codec.decode(row);
      assertEquals(put.stamp(), read.stamp());
      assertEquals(0, put.calendar().compareTo(read.calendar()));
      assertEquals(time.getHour(), read.calendar().get(Calendar.HOUR_OF_DAY));
      assertEquals(
          0, put.calendar().compareTo(WITH_TIME_MODULE.readValue(row, Precise.class).calendar()));
      assertEquals(0, put.calendar().compareTo(JACKSON_3.readValue(row, Precise.class).calendar()));
    }
  }

  @ParameterizedTest
  @EnumSource
  void untypedNumbersKeepTheirText(JacksonClassPath path) throws ClassNotFoundException {
    List<Codec<?>> codecs =
        List.of(
            path.json(Object.class),
            path.json(Map.class),
            path.json(Older.class),
            path.json(path.treeType()),
            JsonCodec.of(Object.class, new ObjectMapper()),
            Jackson3Codec.of(Object.class, new JsonMapper()));
    Codec<Event> events = path.json(Event.class);
    for (int seed = 0; seed < SEEDS; seed++) {
      RandomValues values = new RandomValues(seed);
      String fields =
          "\"any\":[%s],\"number\":%s,\"map\":{\"a\":%s}"
              .formatted(values.numberText(), values.numberText(), values.numberText());
      for (Codec<?> codec : codecs) {
        assertEquals("{" + fields + "}", rewrite(codec, "{" + fields + "}"));
      }
      // Jackson buffers the fields that precede the type.
      assertEquals(
          "{\"@type\":\"loose\"," + fields + "}",
          rewrite(events, "{" + fields + ",\"@type\":\"loose\"}"));
    }
  }

  @ParameterizedTest
  @EnumSource
  void anUntypedDoubleStaysADouble(JacksonClassPath path) {
    Codec<Object> codec = path.json(Object.class);
    for (int seed = 0; seed < SEEDS; seed++) {
      Object value =
          Map.of("x", new RandomValues(seed).of(Double.class), "y", new BigDecimal("1.50"));
      assertEquals(value, codec.decode(codec.encode(value)));
    }
  }

  @ParameterizedTest
  @EnumSource(mode = EnumSource.Mode.EXCLUDE, names = "JACKSON_3") // which forbids such a property
  void aTimeWithATypeIdComesBack(JacksonClassPath path) {
    Codec<Tagged> codec = path.json(Tagged.class);
    for (TimeFormat format : TimeFormat.ALL) {
      Tagged value = new Tagged(new RandomValues(3).of(format.type()));
      assertEquals(value, codec.decode(codec.encode(value)));
    }
  }

  @ParameterizedTest
  @EnumSource(names = {"TIME_MODULE", "JACKSON_3"})
  void aPatternStillAppliesAndIsoTextIsReadToo(JacksonClassPath path) {
    Codec<Formatted> codec = path.json(Formatted.class);
    assertEquals("{\"day\":\"01.03.2027\"}", rewrite(codec, "{\"day\":\"01.03.2027\"}"));
    assertEquals("{\"day\":\"01.03.2027\"}", rewrite(codec, "{\"day\":\"2027-03-01\"}"));
  }

  @ParameterizedTest
  @EnumSource
  void aMalformedTimeIsRefused(JacksonClassPath path) {
    for (String day : List.of("\"soon\"", "[2027,3]", "[2027,3", "true", "{}", "[2027,13,1]")) {
      assertThrows(RuntimeException.class, () -> rewrite(path.json(LocalDate.class), day), day);
    }
  }

  @Test
  void aModuleStillReadsTheNumbersThatItWrote() {
    Codec<Instant> codec = JacksonClassPath.MILLIS_MODULE.json(Instant.class);
    assertEquals("\"1970-01-01T00:00:01.500Z\"", rewrite(codec, "1500"));
  }

  private static <T> String rewrite(Codec<T> codec, String row) {
    return text(codec.encode(codec.decode(row.getBytes(UTF_8))));
  }

  private static String text(byte[] row) {
    return new String(row, UTF_8);
  }
}
