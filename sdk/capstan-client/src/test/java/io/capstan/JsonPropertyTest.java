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
import java.io.IOException;
import java.math.BigDecimal;
import java.math.BigInteger;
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
import java.util.Date;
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

  record Times(
      Instant instant,
      Date date,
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
      Map<BigDecimal, Map<Double, Map<UUID, Map<Date, String>>>> others) {}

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
    ObjectMapper withTimeModule = new ObjectMapper().findAndRegisterModules();
    JsonMapper jackson3 =
        JsonMapper.builderWithJackson2Defaults()
            .disable(
                DateTimeFeature.WRITE_DATES_AS_TIMESTAMPS,
                DateTimeFeature.WRITE_DURATIONS_AS_TIMESTAMPS)
            .enable(DateTimeFeature.WRITE_DATES_WITH_ZONE_ID)
            .build();
    Codec<Times> codec = path.json(Times.class);
    for (int seed = 0; seed < SEEDS; seed++) {
      Times utc = new RandomValues(seed).inUtc().of(Times.class);
      assertEquals(utc, codec.decode(withTimeModule.writeValueAsBytes(utc)), "seed " + seed);
      Times zoned = new RandomValues(seed).of(Times.class);
      assertEquals(zoned, codec.decode(jackson3.writeValueAsBytes(zoned)), "seed " + seed);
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
