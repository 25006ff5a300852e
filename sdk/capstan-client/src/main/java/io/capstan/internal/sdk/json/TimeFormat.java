package io.capstan.internal.sdk.json;

import com.fasterxml.jackson.annotation.JsonFormat;
import java.math.BigDecimal;
import java.time.DateTimeException;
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
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeFormatterBuilder;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.function.Function;

/**
 * The JSON forms of a type of {@code java.time}. The codecs write the ISO 8601 text of {@code
 * toString}. They also read the numbers and arrays that earlier releases stored if Jackson 2's time
 * module was on the class path.
 *
 * @param fromText the parser of the text
 * @param fromNumbers the parser of a number, or of the elements of an array
 */
public record TimeFormat(
    Class<?> type, Function<String, Object> fromText, Function<List<String>, Object> fromNumbers) {
  /** Accepts the unsigned years above 9999 that {@link YearMonth#toString} writes. */
  private static final DateTimeFormatter YEAR_MONTH =
      new DateTimeFormatterBuilder().parseLenient().appendPattern("u-MM").toFormatter(Locale.ROOT);

  /** Lists a subclass before its superclass. */
  public static final List<TimeFormat> ALL =
      List.of(
          new TimeFormat(Duration.class, Duration::parse, TimeFormat::duration),
          new TimeFormat(Instant.class, Instant::parse, TimeFormat::instant),
          new TimeFormat(LocalDate.class, LocalDate::parse, TimeFormat::date),
          new TimeFormat(LocalDateTime.class, LocalDateTime::parse, TimeFormat::dateTime),
          new TimeFormat(LocalTime.class, LocalTime::parse, TimeFormat::time),
          new TimeFormat(
              OffsetDateTime.class,
              OffsetDateTime::parse,
              n -> instant(n).atOffset(ZoneOffset.UTC)),
          new TimeFormat(OffsetTime.class, OffsetTime::parse, TimeFormat::offsetTime),
          new TimeFormat(
              Year.class, text -> Year.of(Integer.parseInt(text)), n -> Year.of(at(n, 0))),
          new TimeFormat(
              YearMonth.class,
              text -> YearMonth.parse(text, YEAR_MONTH),
              n -> YearMonth.of(at(n, 0), at(n, 1))),
          new TimeFormat(
              ZonedDateTime.class, TimeFormat::zoned, n -> instant(n).atZone(ZoneOffset.UTC)),
          onlyText(MonthDay.class, MonthDay::parse),
          onlyText(Period.class, Period::parse),
          onlyText(ZoneOffset.class, ZoneOffset::of),
          onlyText(ZoneId.class, ZoneId::of));

  /** The enum's name. Only Jackson 3 needs this format, because it would write a number. */
  static final TimeFormat MONTH = onlyText(Month.class, Month::valueOf);

  static Optional<TimeFormat> of(Class<?> type) {
    return ALL.stream().filter(format -> format.type.isAssignableFrom(type)).findFirst();
  }

  /** Returns true if a {@code @JsonFormat} asks for more than ISO text. */
  static boolean isCustom(JsonFormat.Value format) {
    return format.hasPattern()
        || (format.hasShape() && format.getShape() != JsonFormat.Shape.STRING);
  }

  /** Parses a number, or the elements of an array. */
  Object parse(List<String> numbers) {
    try {
      return fromNumbers.apply(numbers);
    } catch (RuntimeException e) {
      throw new IllegalArgumentException(numbers + " is not a " + type.getSimpleName(), e);
    }
  }

  /** Parses text that is in this format or a module's. If both fail, throws the first failure. */
  Object parse(String text, Callable<Object> module, boolean moduleFirst) {
    Callable<Object> own = () -> fromText.apply(text);
    try {
      return (moduleFirst ? module : own).call();
    } catch (Exception first) {
      try {
        return (moduleFirst ? own : module).call();
      } catch (Exception second) {
        first.addSuppressed(second);
        throw new IllegalArgumentException(first.getMessage(), first);
      }
    }
  }

  private static TimeFormat onlyText(Class<?> type, Function<String, Object> fromText) {
    return new TimeFormat(
        type,
        fromText,
        numbers -> {
          throw new DateTimeException("a " + type.getSimpleName() + " must be text: " + numbers);
        });
  }

  /** Parses the zone separately, because {@link ZonedDateTime#parse} rejects some IDs. */
  private static ZonedDateTime zoned(String text) {
    int zone = text.indexOf('[');
    if (zone < 0 || !text.endsWith("]")) {
      return ZonedDateTime.parse(text);
    }
    return OffsetDateTime.parse(text.substring(0, zone))
        .atZoneSameInstant(ZoneId.of(text.substring(zone + 1, text.length() - 1)));
  }

  private static Instant instant(List<String> numbers) {
    return Instant.EPOCH.plus(duration(numbers));
  }

  /** Accepts a number of seconds. */
  private static Duration duration(List<String> numbers) {
    BigDecimal seconds = new BigDecimal(String.join(",", numbers));
    // Expanding an exponent such as that of 1e999999999 would take minutes.
    if (seconds.scale() < -20 || seconds.scale() > 100) {
      throw new DateTimeException(seconds + " is not a number of seconds");
    }
    int nanos = seconds.remainder(BigDecimal.ONE).movePointRight(9).intValue();
    return Duration.ofSeconds(seconds.toBigInteger().longValueExact(), nanos);
  }

  /** Accepts a year, month and day, or a number of days since the epoch. */
  private static LocalDate date(List<String> n) {
    return n.size() == 1
        ? LocalDate.ofEpochDay(Long.parseLong(n.get(0)))
        : LocalDate.of(at(n, 0), at(n, 1), at(n, 2));
  }

  private static LocalDateTime dateTime(List<String> n) {
    return date(n.subList(0, 3)).atTime(time(n.subList(3, n.size())));
  }

  private static LocalTime time(List<String> n) {
    return LocalTime.of(
        at(n, 0), at(n, 1), n.size() > 2 ? at(n, 2) : 0, n.size() > 3 ? at(n, 3) : 0);
  }

  private static OffsetTime offsetTime(List<String> n) {
    return time(n.subList(0, n.size() - 1)).atOffset(ZoneOffset.of(n.get(n.size() - 1)));
  }

  private static int at(List<String> numbers, int index) {
    return Integer.parseInt(numbers.get(index));
  }
}
