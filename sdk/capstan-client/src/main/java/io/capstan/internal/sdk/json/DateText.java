package io.capstan.internal.sdk.json;

import com.fasterxml.jackson.annotation.JsonFormat;
import java.sql.Timestamp;
import java.time.OffsetDateTime;
import java.time.ZoneOffset;
import java.time.format.DateTimeParseException;
import java.util.Calendar;
import java.util.GregorianCalendar;
import java.util.Optional;
import java.util.TimeZone;

/**
 * ISO 8601 text for the values that Jackson's own forms would change: a {@code Timestamp} with
 * nanoseconds, and a {@code Calendar} with an offset. Jackson itself reads this text too. It would
 * reject the ID of a zone, so a calendar keeps only its offset.
 */
final class DateText {
  private DateText() {}

  static boolean covers(Class<?> type) {
    return isTimestamp(type) || Calendar.class.isAssignableFrom(type);
  }

  /** Returns true if a {@code @JsonFormat} leaves the form to Jackson. */
  static boolean isCustom(JsonFormat.Value format) {
    return TimeFormat.isCustom(format) || format.hasTimeZone();
  }

  /** Returns the text, or empty if Jackson's form is to be used. */
  static Optional<String> of(Object value) {
    OffsetDateTime time =
        value instanceof Calendar calendar
            ? calendar.toInstant().atOffset(offsetOf(calendar))
            : ((Timestamp) value).toInstant().atOffset(ZoneOffset.UTC);
    return Optional.of(time).filter(DateText::needsText).map(OffsetDateTime::toString);
  }

  /** Returns the value of a result of {@link #of}, or empty for other text. */
  static Optional<Object> parse(Class<?> type, String text) {
    try {
      return Optional.of(OffsetDateTime.parse(text))
          .filter(DateText::needsText)
          .map(time -> isTimestamp(type) ? Timestamp.from(time.toInstant()) : calendar(time));
    } catch (DateTimeParseException otherText) {
      return Optional.empty();
    }
  }

  /** Excludes the years that Jackson would reject, or read in the Julian calendar. */
  private static boolean needsText(OffsetDateTime time) {
    return time.getYear() > 1582
        && time.getYear() <= 9999
        && (time.getNano() % 1_000_000 != 0 || !time.getOffset().equals(ZoneOffset.UTC));
  }

  /** Drops any seconds of the offset, which Jackson would reject. */
  private static ZoneOffset offsetOf(Calendar calendar) {
    int minutes = calendar.getTimeZone().getOffset(calendar.getTimeInMillis()) / 60_000;
    return ZoneOffset.ofTotalSeconds(minutes * 60);
  }

  private static Object calendar(OffsetDateTime time) {
    Calendar calendar = new GregorianCalendar(TimeZone.getTimeZone(time.getOffset()));
    calendar.setTimeInMillis(time.toInstant().toEpochMilli());
    return calendar;
  }

  /** Compares names, because a runtime may lack the module {@code java.sql}. */
  private static boolean isTimestamp(Class<?> type) {
    return type.getName().equals("java.sql.Timestamp");
  }
}
