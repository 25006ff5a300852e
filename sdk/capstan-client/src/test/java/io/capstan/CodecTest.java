package io.capstan;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.math.BigInteger;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalTime;
import java.time.Month;
import java.time.YearMonth;
import java.time.ZonedDateTime;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.PropertyNamingStrategies;
import tools.jackson.databind.json.JsonMapper;

class CodecTest {
  record Order(String customer, int euros) {}

  record Delivery(
      Instant sent, ZonedDateTime due, Duration window, Map<LocalDate, LocalTime> tries) {}

  record Tagged(Set<String> tags, List<String> steps) {}

  public static final class Bean {
    private int eTag;
    private int xPos;

    public int getETag() {
      return eTag;
    }

    public void setETag(int eTag) {
      this.eTag = eTag;
    }

    public int getxPos() {
      return xPos;
    }

    public void setxPos(int xPos) {
      this.xPos = xPos;
    }
  }

  @Test
  void bothJacksonVersionsReadEachOthersTimes() {
    Delivery delivery =
        new Delivery(
            Instant.parse("2026-12-31T09:30:00.123456789Z"),
            ZonedDateTime.parse("2027-01-02T10:00+01:00[Europe/Berlin]"),
            Duration.ofHours(2),
            Map.of(LocalDate.of(2027, 1, 1), LocalTime.NOON));
    assertInterchangeable(Delivery.class, delivery);
    assertInterchangeable(YearMonth.class, YearMonth.from(LocalDate.MAX));
    assertInterchangeable(Month.class, Month.DECEMBER);
  }

  @Test
  void bothJacksonVersionsGiveBeanPropertiesTheSameNames() {
    Bean bean = new Bean();
    bean.setETag(1);
    bean.setxPos(2);
    for (Bean copy : copies(Bean.class, bean)) {
      assertEquals(List.of(1, 2), List.of(copy.getETag(), copy.getxPos()));
    }
  }

  private static <T> void assertInterchangeable(Class<T> type, T value) {
    copies(type, value).forEach(copy -> assertEquals(value, copy));
  }

  /** Writes the value with each version of Jackson, and reads both rows with each. */
  private static <T> List<T> copies(Class<T> type, T value) {
    List<Codec<T>> codecs = List.of(Codec.json(type), Jackson3Codec.of(type));
    return codecs.stream()
        .flatMap(writer -> codecs.stream().map(reader -> reader.decode(writer.encode(value))))
        .toList();
  }

  @Test
  void theSimpleCodecsReturnEveryGeneratedValue() {
    for (int seed = 0; seed < 500; seed++) {
      RandomValues values = new RandomValues(seed);
      assertReturned(Codec.utf8(), values.of(String.class));
      assertReturned(Codec.number(), values.of(Long.class));
      assertReturned(Codec.orderedNumber(), values.of(Long.class));
      assertReturned(Codec.orderedDouble(), values.of(Double.class));
      assertReturned(Codec.instant(), values.of(Instant.class));
      assertReturned(Codec.uuid(), values.of(UUID.class));
      assertReturned(
          Codec.tuple(seed % 4),
          Key.of(values.of(String.class), values.of(Double.class), values.of(Instant.class)));
      byte[] bytes = values.of(BigInteger.class).toByteArray();
      assertArrayEquals(bytes, Codec.bytes().decode(Codec.bytes().encode(bytes.clone())));
    }
  }

  private static <T> void assertReturned(Codec<T> codec, T value) {
    assertEquals(value, codec.decode(codec.encode(value)));
  }

  @Test
  void jackson3ToleratesMissingAndUnknownFields() {
    byte[] row = "{\"customer\":\"ann\",\"paid\":true}".getBytes(StandardCharsets.UTF_8);
    assertEquals(new Order("ann", 0), Jackson3Codec.of(Order.class).decode(row));
  }

  @Test
  void jackson3UsesTheApplicationsMapper() {
    JsonMapper mapper =
        JsonMapper.builder()
            .propertyNamingStrategy(PropertyNamingStrategies.UPPER_CAMEL_CASE)
            .build();
    byte[] row = Jackson3Codec.of(Order.class, mapper).encode(new Order("ann", 5));
    assertEquals("{\"Customer\":\"ann\",\"Euros\":5}", new String(row, StandardCharsets.UTF_8));
  }

  @Test
  void jackson3IgnoresTheOrderOfASetButNotOfAList() {
    List<String> ab = List.of("a", "b");
    List<String> ba = List.of("b", "a");
    Codec<Tagged> codec = Jackson3Codec.of(Tagged.class);
    Tagged stored = new Tagged(new LinkedHashSet<>(ab), ab);
    assertTrue(codec.isSameValue(stored, new Tagged(new LinkedHashSet<>(ba), ab)));
    assertFalse(codec.isSameValue(stored, new Tagged(new LinkedHashSet<>(ab), ba)));
  }

  @Test
  void theUtf8CodecRoundTripsAndRejectsMalformedText() {
    byte[] bytes = "größe 🚲".getBytes(StandardCharsets.UTF_8);
    assertArrayEquals(bytes, Codec.utf8().encode("größe 🚲"));
    assertEquals("größe 🚲", Codec.utf8().decode(bytes));
    assertThrows(
        IllegalArgumentException.class, () -> Codec.utf8().decode(new byte[] {'M', (byte) 0xfc}));
    assertThrows(IllegalArgumentException.class, () -> Codec.utf8().encode("\ud83d"));
  }

  @Test
  void numbersAreDecimalText() {
    assertArrayEquals(new byte[] {'-', '4', '2'}, Codec.number().encode(-42L));
    assertEquals(42L, Codec.number().decode(new byte[] {'4', '2'}));
    assertThrows(IllegalArgumentException.class, () -> Codec.number().decode(new byte[] {'x'}));
  }

  @Test
  void theJsonCodecIgnoresUnknownFields() {
    Codec<Order> codec = Codec.json(Order.class);
    Order order = new Order("ann", 5);
    assertEquals(order, codec.decode(codec.encode(order)));
    byte[] newer =
        "{\"customer\":\"ann\",\"euros\":5,\"paid\":true}".getBytes(StandardCharsets.UTF_8);
    assertEquals(order, codec.decode(newer));
  }
}
