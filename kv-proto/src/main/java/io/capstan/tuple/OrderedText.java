package io.capstan.tuple;

import java.time.DateTimeException;
import java.time.Instant;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeFormatterBuilder;
import java.util.HexFormat;
import java.util.Locale;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Function;

/** ASCII text that sorts like the values, and in which no value's text is a prefix of another's. */
public final class OrderedText<T> {
  public static final OrderedText<Long> NUMBERS =
      new OrderedText<>(Long.class, OrderedText::formatNumber, OrderedText::parseNumber);
  public static final OrderedText<Double> DOUBLES =
      new OrderedText<>(Double.class, OrderedText::formatDouble, OrderedText::parseDouble);
  public static final OrderedText<Instant> INSTANTS =
      new OrderedText<>(Instant.class, OrderedText::formatInstant, OrderedText::parseInstant);
  public static final OrderedText<UUID> UUIDS =
      new OrderedText<>(UUID.class, UUID::toString, UUID::fromString);

  /** Sorts before the digits, and keeps what follows from being read as an ordinary number. */
  private static final String NEGATIVE = "-~";

  private static final Instant YEAR_0 = Instant.parse("0000-01-01T00:00:00Z");
  private static final Instant YEAR_10000 = Instant.parse("+10000-01-01T00:00:00Z");
  private static final DateTimeFormatter ISO_NANOS =
      new DateTimeFormatterBuilder().appendInstant(9).toFormatter(Locale.ROOT);

  private final Class<T> type;
  private final Function<T, String> formatter;
  private final Function<String, T> parser;

  private OrderedText(Class<T> type, Function<T, String> formatter, Function<String, T> parser) {
    this.type = type;
    this.formatter = formatter;
    this.parser = parser;
  }

  public Class<T> type() {
    return type;
  }

  public String format(Object value) {
    return formatter.apply(type.cast(value));
  }

  /** Accepts only what {@link #format} writes, so that a decoded key always names its row. */
  public Optional<T> parse(String text) {
    try {
      return Optional.of(parser.apply(text)).filter(value -> formatter.apply(value).equals(text));
    } catch (IllegalArgumentException | DateTimeException | ArithmeticException e) {
      return Optional.empty();
    }
  }

  private static String formatNumber(long number) {
    return number < 0 ? NEGATIVE + padded(number - Long.MIN_VALUE, 19) : padded(number, 19);
  }

  private static long parseNumber(String text) {
    return text.startsWith(NEGATIVE)
        ? Long.parseLong(text.substring(NEGATIVE.length())) + Long.MIN_VALUE
        : Long.parseLong(text);
  }

  private static String formatDouble(double number) {
    long bits = Double.doubleToLongBits(number);
    return HexFormat.of().toHexDigits(bits < 0 ? ~bits : bits ^ Long.MIN_VALUE);
  }

  private static double parseDouble(String text) {
    long bits = HexFormat.fromHexDigitsToLong(text);
    return Double.longBitsToDouble(bits < 0 ? bits ^ Long.MIN_VALUE : ~bits);
  }

  /** ISO 8601 sorts only four-digit years, but {@link Instant#MAX} is a natural end of a range. */
  private static String formatInstant(Instant instant) {
    boolean early = instant.isBefore(YEAR_0);
    if (!early && instant.isBefore(YEAR_10000)) {
      return ISO_NANOS.format(instant);
    }
    String seconds = formatNumber(instant.getEpochSecond());
    return (early ? "" : "~") + seconds + "." + padded(instant.getNano(), 9);
  }

  private static Instant parseInstant(String text) {
    int point = text.indexOf('.');
    if (point < 0 || text.endsWith("Z")) {
      return Instant.parse(text);
    }
    long seconds = parseNumber(text.substring(text.startsWith("~") ? 1 : 0, point));
    return Instant.ofEpochSecond(seconds, Long.parseLong(text.substring(point + 1)));
  }

  private static String padded(long number, int width) {
    String digits = Long.toString(number);
    return "0".repeat(width - digits.length()) + digits;
  }
}
