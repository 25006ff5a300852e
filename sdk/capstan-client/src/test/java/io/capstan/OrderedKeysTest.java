package io.capstan;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.ring.HashTag;
import java.math.BigDecimal;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Random;
import java.util.UUID;
import java.util.function.BiPredicate;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class OrderedKeysTest {
  private static final int[] CHARACTERS = "\0 #$%&2nz{|}~\\é\uffff🚲".codePoints().toArray();

  private final Random random = new Random(1);

  @Test
  void numbersSortByValue() {
    List<Long> numbers =
        sample(
            () -> random.nextLong() >> random.nextInt(64),
            List.of(Long.MIN_VALUE, -1L, 0L, 9L, 10L, Long.MAX_VALUE));
    assertOrdered(Codec.orderedNumber(), numbers, Long::compare, Long::equals);
  }

  @Test
  void doublesSortByValue() {
    List<Double> numbers =
        sample(
            () -> Double.longBitsToDouble(random.nextLong()),
            List.of(Double.NEGATIVE_INFINITY, -0.0, 0.0, Double.POSITIVE_INFINITY, Double.NaN));
    assertOrdered(Codec.orderedDouble(), numbers, Double::compare, Double::equals);
  }

  @Test
  void instantsSortByTimeAlsoBeyondFourDigitYears() {
    Instant first = Instant.parse("0000-01-01T00:00:00Z");
    Instant last = Instant.parse("9999-12-31T23:59:59.999999999Z");
    List<Instant> instants =
        sample(
            () ->
                Instant.ofEpochSecond(
                    random.nextLong() >> random.nextInt(10, 64), random.nextInt()),
            List.of(
                Instant.MIN,
                first.minusNanos(1),
                first,
                Instant.EPOCH,
                last,
                last.plusNanos(1),
                Instant.MAX));
    assertOrdered(Codec.instant(), instants, Instant::compareTo, Instant::equals);
  }

  @Test
  void uuidsSortAsUnsignedNumbers() {
    List<UUID> ids = sample(() -> new UUID(random.nextInt(-3, 3), random.nextLong()), List.of());
    Comparator<UUID> order =
        Comparator.comparing(UUID::getMostSignificantBits, Long::compareUnsigned)
            .thenComparing(UUID::getLeastSignificantBits, Long::compareUnsigned);
    assertOrdered(Codec.uuid(), ids, order, UUID::equals);
  }

  @Test
  void tuplesSortByComponentAndPrefixesEndAtAComponent() {
    List<Key> keys = sample(this::tuple, List.of(Key.of("ann"), Key.of("anna"), Key.of("ann", 1)));
    for (int tagged = 0; tagged <= 3; tagged++) {
      assertOrdered(
          Codec.tuple(tagged),
          keys,
          (a, b) ->
              Arrays.compare(
                  a.components().toArray(), b.components().toArray(), OrderedKeysTest::compare),
          (a, b) ->
              b.components().stream().limit(a.components().size()).toList().equals(a.components()));
    }
  }

  @Test
  void theHashTagIsExactlyTheLeadingComponents() {
    for (Key key : sample(this::tuple, List.of(Key.of("{a}"), Key.of("")))) {
      byte[] untagged = Codec.tuple().encode(key);
      assertArrayEquals(untagged, HashTag.of(untagged));
      assertArrayEquals(
          untagged, HashTag.of(Codec.tuple(key.components().size()).encode(key.append(text()))));
    }
  }

  @Test
  void theStoredEncodingIsFixed() {
    Key key =
        Key.of("ann b{", 42, -1, 1.5, Instant.EPOCH, Instant.MIN, Instant.MAX, new UUID(1, 10));
    String stored =
        "{ann%20b|7b#}%n0000000000000000042#%n-~9223372036854775807#%rbff8000000000000#"
            + "%t1970-01-01T00:00:00.000000000Z#%t-~9191815022687556608.000000000#"
            + "%t~0031556889864403199.999999999#%u00000000-0000-0001-0000-00000000000a#";
    assertEquals(stored, new String(Codec.tuple(1).encode(key), UTF_8));
    Key read = Codec.tuple(1).decode(stored.getBytes(UTF_8));
    assertEquals(key, read);
    assertEquals(
        List.of("ann b{", 42L, 1.5, Instant.EPOCH, new UUID(1, 10)),
        List.of(
            read.getString(0),
            read.getLong(1),
            read.getDouble(3),
            read.getInstant(4),
            read.getUuid(7)));
    assertThrows(ClassCastException.class, () -> read.getLong(0));
  }

  @Test
  void theKeysOfAnotherCodecAreRefused() {
    List<Codec<?>> codecs =
        List.of(
            Codec.orderedNumber(),
            Codec.orderedDouble(),
            Codec.instant(),
            Codec.uuid(),
            Codec.tuple(),
            Codec.tuple(2));
    for (String text :
        List.of(
            "",
            "42",
            "-1",
            "1.5",
            ".",
            "1-1-1-1-1",
            "1970-01-01T00:00:00Z",
            "{a#}b#",
            "a#b",
            "%41#",
            "%n1#",
            "a b#")) {
      for (Codec<?> codec : codecs) {
        String message =
            assertThrows(IllegalArgumentException.class, () -> codec.decode(text.getBytes(UTF_8)))
                .toString();
        assertTrue(message.contains("the codec that wrote it"), message);
      }
    }
  }

  @Test
  void aKeyNeedsComponentsOfSupportedTypes() {
    assertThrows(IllegalArgumentException.class, Key::of);
    assertThrows(IllegalArgumentException.class, () -> Key.of(BigDecimal.ONE));
    assertEquals(Key.of(7L, 0.5), Key.of(7, 0.5f));
  }

  private Key tuple() {
    Object[] components = {text(), random.nextInt(-1, 1), text()};
    return Key.of(Arrays.copyOf(components, random.nextInt(1, 4)));
  }

  private String text() {
    int[] points =
        random.ints(random.nextInt(3), 0, CHARACTERS.length).map(i -> CHARACTERS[i]).toArray();
    return new String(points, 0, points.length);
  }

  private static int compare(Object a, Object b) {
    return a instanceof String text
        ? Arrays.compare(text.codePoints().toArray(), ((String) b).codePoints().toArray())
        : Long.compare((Long) a, (Long) b);
  }

  private static <T> List<T> sample(Supplier<T> next, List<T> edges) {
    List<T> values = new ArrayList<>(edges);
    Stream.generate(next).limit(200).forEach(values::add);
    return values;
  }

  private static <T> void assertOrdered(
      Codec<T> codec, List<T> values, Comparator<T> order, BiPredicate<T, T> isPrefix) {
    List<byte[]> encoded = values.stream().map(codec::encode).toList();
    assertEquals(values, encoded.stream().map(codec::decode).toList());
    for (int i = 0; i < values.size(); i++) {
      for (int j = 0; j < values.size(); j++) {
        T a = values.get(i);
        T b = values.get(j);
        int byBytes = Arrays.compareUnsigned(encoded.get(i), encoded.get(j));
        assertEquals(
            Integer.signum(order.compare(a, b)), Integer.signum(byBytes), () -> a + ", " + b);
        int shared = Arrays.mismatch(encoded.get(i), encoded.get(j));
        assertEquals(
            isPrefix.test(a, b), shared < 0 || shared == encoded.get(i).length, () -> a + ", " + b);
      }
    }
  }
}
