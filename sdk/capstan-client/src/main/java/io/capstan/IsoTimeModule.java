package io.capstan;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.databind.DeserializationContext;
import com.fasterxml.jackson.databind.JsonDeserializer;
import com.fasterxml.jackson.databind.KeyDeserializer;
import com.fasterxml.jackson.databind.module.SimpleModule;
import com.fasterxml.jackson.databind.ser.std.ToStringSerializer;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.time.MonthDay;
import java.time.OffsetDateTime;
import java.time.OffsetTime;
import java.time.Period;
import java.time.Year;
import java.time.YearMonth;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.ZonedDateTime;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeFormatterBuilder;
import java.util.Locale;
import java.util.function.Function;

/**
 * Support for {@code java.time} in applications that have Jackson 2 without its time module, which
 * cannot be bundled because it must match their version of Jackson. Values are ISO 8601 text, which
 * that module and Jackson 3 read too.
 */
final class IsoTimeModule extends SimpleModule {
  /** Accepts the unsigned years above 9999 that {@link YearMonth#toString} writes. */
  private static final DateTimeFormatter YEAR_MONTH =
      new DateTimeFormatterBuilder().parseLenient().appendPattern("u-MM").toFormatter(Locale.ROOT);

  IsoTimeModule() {
    add(Duration.class, Duration::parse);
    add(Instant.class, Instant::parse);
    add(LocalDate.class, LocalDate::parse);
    add(LocalDateTime.class, LocalDateTime::parse);
    add(LocalTime.class, LocalTime::parse);
    add(MonthDay.class, MonthDay::parse);
    add(OffsetDateTime.class, OffsetDateTime::parse);
    add(OffsetTime.class, OffsetTime::parse);
    add(Period.class, Period::parse);
    add(Year.class, Year::parse);
    add(YearMonth.class, text -> YearMonth.parse(text, YEAR_MONTH));
    add(ZoneId.class, ZoneId::of);
    add(ZoneOffset.class, ZoneOffset::of);
    add(ZonedDateTime.class, ZonedDateTime::parse);
  }

  private <T> void add(Class<T> type, Function<String, T> parse) {
    addSerializer(type, ToStringSerializer.instance);
    addDeserializer(
        type,
        new JsonDeserializer<T>() {
          @Override
          public T deserialize(JsonParser json, DeserializationContext context) throws IOException {
            // Jackson itself writes a year as a number.
            return json.hasToken(JsonToken.VALUE_STRING) || type.equals(Year.class)
                ? parse.apply(json.getText())
                : context.reportInputMismatch(
                    type,
                    "the %s is not ISO 8601 text; add jackson-datatype-jsr310 to read it",
                    type.getSimpleName());
          }
        });
    addKeyDeserializer(
        type,
        new KeyDeserializer() {
          @Override
          public Object deserializeKey(String key, DeserializationContext context) {
            return parse.apply(key);
          }
        });
  }
}
