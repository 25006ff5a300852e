package io.capstan;

import java.lang.reflect.ParameterizedType;
import java.lang.reflect.RecordComponent;
import java.lang.reflect.Type;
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
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Random;
import java.util.UUID;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** A seeded generator of JDK values and of records of them, which favors edge cases. */
final class RandomValues {
  /** Paris repeats the hour of this instant's local time. */
  private static final Instant OVERLAP = Instant.parse("2026-10-25T01:30:00Z");

  private final Random random;
  private final Map<Class<?>, Supplier<Object>> simple = new HashMap<>();
  private List<String> zones =
      List.of(
          "Z", "UTC", "GMT0", "Europe/Paris", "Pacific/Apia", "+05:45", "UTC-03:00", "-00:00:07");

  RandomValues(long seed) {
    random = new Random(seed);
    addTimes();
    simple.put(Long.class, () -> random.nextLong() >> random.nextInt(64));
    simple.put(Double.class, this::fraction);
    simple.put(Float.class, () -> (float) fraction());
    simple.put(BigInteger.class, () -> new BigInteger(random.nextInt(130), random).negate());
    simple.put(
        BigDecimal.class, () -> new BigDecimal(of(BigInteger.class), random.nextInt(50) - 10));
    simple.put(UUID.class, () -> new UUID(random.nextLong(), random.nextLong()));
    simple.put(String.class, () -> pick("", "\0", "🚲", "\"\\") + pick("", "1.50", "#%{|}", "é"));
    simple.put(
        OptionalLong.class, () -> pick(OptionalLong.empty(), OptionalLong.of(of(Long.class))));
  }

  private void addTimes() {
    simple.put(Instant.class, this::instant);
    simple.put(Date.class, () -> Date.from(instant()));
    simple.put(Duration.class, () -> Duration.between(OVERLAP, instant()));
    simple.put(ZonedDateTime.class, this::zoned);
    simple.put(OffsetDateTime.class, () -> zoned().toOffsetDateTime());
    simple.put(OffsetTime.class, () -> zoned().toOffsetDateTime().toOffsetTime());
    simple.put(LocalDate.class, () -> zoned().toLocalDate());
    simple.put(LocalDateTime.class, () -> zoned().toLocalDateTime());
    simple.put(LocalTime.class, () -> zoned().toLocalTime());
    simple.put(Year.class, () -> Year.from(zoned()));
    simple.put(YearMonth.class, () -> YearMonth.from(zoned()));
    simple.put(Month.class, () -> zoned().getMonth());
    simple.put(MonthDay.class, () -> MonthDay.from(zoned()));
    simple.put(DayOfWeek.class, () -> zoned().getDayOfWeek());
    simple.put(Period.class, () -> Period.between(LocalDate.EPOCH, zoned().toLocalDate()));
    simple.put(ZoneId.class, () -> zoned().getZone());
    simple.put(ZoneOffset.class, () -> zoned().getOffset());
  }

  RandomValues inUtc() {
    zones = List.of("Z");
    return this;
  }

  <T> T of(Class<T> type) {
    return type.cast(of((Type) type));
  }

  private Object of(Type type) {
    if (type instanceof ParameterizedType generic) {
      Type[] parts = generic.getActualTypeArguments();
      if (generic.getRawType().equals(Map.class)) {
        return Map.of(of(parts[0]), of(parts[1]));
      } else if (generic.getRawType().equals(Optional.class)) {
        return pick(Optional.empty(), Optional.of(of(parts[0])));
      }
      return Stream.generate(() -> of(parts[0])).limit(random.nextInt(3)).toList();
    }
    Class<?> raw = (Class<?>) type;
    return raw.isRecord()
        ? record(raw)
        : Objects.requireNonNull(simple.get(raw), raw::getName).get();
  }

  private Object record(Class<?> type) {
    Stream<Type> parts = Stream.of(type.getRecordComponents()).map(RecordComponent::getGenericType);
    try {
      return type.getDeclaredConstructors()[0].newInstance(parts.map(this::of).toArray());
    } catch (ReflectiveOperationException e) {
      throw new LinkageError(type.getName(), e);
    }
  }

  /** Returns a JSON number as any program may write it. */
  String numberText() {
    BigDecimal decimal = of(BigDecimal.class);
    return pick(
        decimal.toString(),
        decimal.toPlainString(),
        BigDecimal.valueOf(random.nextInt(), 2).toString(),
        Double.toString(fraction()),
        of(Long.class).toString(),
        pick("-0.00", "1e5", "1.0E400", "0.00000010", "12345678.50"));
  }

  private double fraction() {
    double any = Double.longBitsToDouble(random.nextLong());
    return pick(-0.0, 1.5, Double.MIN_VALUE, random.nextDouble(), Double.isFinite(any) ? any : 0.0);
  }

  private Instant instant() {
    long seconds =
        pick(0L, -1L, OVERLAP.getEpochSecond(), random.nextLong() >> 31, random.nextLong() >> 24);
    return Instant.ofEpochSecond(seconds, pick(0, 120_000_000, random.nextInt(1_000_000_000)));
  }

  private ZonedDateTime zoned() {
    return instant().atZone(ZoneId.of(zones.get(random.nextInt(zones.size()))));
  }

  @SafeVarargs
  private <T> T pick(T... choices) {
    return choices[random.nextInt(choices.length)];
  }
}
