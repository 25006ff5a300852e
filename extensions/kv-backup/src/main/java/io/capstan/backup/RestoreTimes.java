package io.capstan.backup;

import io.capstan.client.shell.CommandFailed;
import io.capstan.util.Quantities;
import java.math.BigDecimal;
import java.time.DateTimeException;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.util.LinkedHashSet;
import java.util.Locale;
import java.util.OptionalLong;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** The parser for the times of {@code restore --at}. It refuses a text with two meanings. */
final class RestoreTimes {
  private static final Pattern RELATIVE = Pattern.compile("(?i)(.+?)\\h+ago");
  private static final Pattern UNIX = Pattern.compile("@(\\d{1,11}(?:\\.\\d{1,9})?)");
  private static final Pattern ABSOLUTE =
      Pattern.compile(
          "(?i)(?:(\\d{4}-\\d\\d-\\d\\d)(?:T|\\h+))?(\\d\\d?:\\d\\d(?::\\d\\d(?:[.,]\\d{1,9})?)?)\\h*(Z|UTC|GMT|[+-][\\d:]+|[a-z]+/[\\w/+-]+)?");
  private static final Pattern COMPACT =
      Pattern.compile("^(\\d{4})(\\d\\d)(\\d\\d)T(\\d\\d)(\\d\\d)(\\d\\d)Z$");

  private RestoreTimes() {}

  static boolean isLatest(String written) {
    return written.strip().equalsIgnoreCase("latest");
  }

  /** Returns the time in milliseconds, or empty for {@code latest}. A missing date means today. */
  static OptionalLong parse(String written, Instant now, ZoneId local) {
    String text = written.strip();
    if (isLatest(text)) {
      return OptionalLong.empty();
    }
    try {
      return OptionalLong.of(instant(text, now, local).toEpochMilli());
    } catch (DateTimeException | IllegalArgumentException | ArithmeticException e) {
      throw CommandFailed.usage(
          "--at \"%s\" is not a time: %s".formatted(written, e.getMessage()),
          "write for example 2026-12-24T13:05:00Z, \"2026-12-24 14:05 +01:00\", \"5m ago\" or latest");
    }
  }

  private static Instant instant(String text, Instant now, ZoneId local) {
    Matcher relative = RELATIVE.matcher(text);
    Matcher unix = UNIX.matcher(text);
    Matcher absolute = ABSOLUTE.matcher(COMPACT.matcher(text).replaceFirst("$1-$2-$3T$4:$5:$6Z"));
    if (text.equalsIgnoreCase("now")) {
      return now;
    } else if (relative.matches()) {
      return now.minus(Quantities.duration(relative.group(1)));
    } else if (unix.matches()) {
      return Instant.ofEpochMilli(new BigDecimal(unix.group(1)).movePointRight(3).longValue());
    } else if (absolute.matches()) {
      return absolute(absolute, now, local);
    }
    throw new IllegalArgumentException(
        "it needs a time of day, and a zone such as Z, +01:00 or Europe/Berlin");
  }

  private static Instant absolute(Matcher parts, Instant now, ZoneId local) {
    String named = parts.group(3);
    ZoneId zone =
        named == null
            ? local
            : ZoneId.of(named.contains("/") ? named : named.toUpperCase(Locale.ROOT));
    LocalDate date =
        parts.group(1) == null ? LocalDate.ofInstant(now, zone) : LocalDate.parse(parts.group(1));
    LocalDateTime time =
        date.atTime(LocalTime.parse(parts.group(2).replace(',', '.').replaceFirst("^\\d:", "0$0")));
    Set<ZoneOffset> offsets = new LinkedHashSet<>(zone.getRules().getValidOffsets(time));
    if (offsets.isEmpty()) {
      throw new IllegalArgumentException("daylight saving time skips it in " + zone);
    }
    String reason =
        offsets.size() > 1
            ? "it occurs twice in " + zone
            : "it has no zone, and this machine's is " + zone;
    if (named == null) {
      offsets.add(ZoneOffset.UTC); // the zone of the times that kv prints
    }
    if (offsets.size() > 1) {
      throw CommandFailed.usage(
          "--at \"%s\" is ambiguous: %s".formatted(parts.group(), reason),
          offsets.stream()
              .map(offset -> time.atOffset(offset).toString())
              .collect(Collectors.joining(" or ", "write ", "")));
    }
    return time.toInstant(offsets.iterator().next());
  }
}
