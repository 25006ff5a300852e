package io.capstan.spring.codec;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.Date;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.springframework.cache.interceptor.SimpleKey;

class CodecsTest {
  record Line(String item, int count, @Nullable Instant shipped) {}

  @SuppressWarnings("ArrayRecordComponent") // applications have such records
  record Basket(List<Line> lines, Line[] gifts) {}

  private final ObjectCodec codec = new ObjectCodec(getClass().getClassLoader());

  @Test
  void plainRecordsKeepTheirTypesInsideCollections() {
    Line line = new Line("tea", 2, null);
    Object value = Map.of(7L, List.of(line, line), line, Set.of(new Line("", 0, Instant.EPOCH)));
    assertEquals(value, codec.decode(codec.encode(value)));
    Basket basket =
        (Basket) codec.decode(codec.encode(new Basket(List.of(line), new Line[] {line})));
    assertEquals(List.of(line), basket.lines());
    assertEquals(line, basket.gifts()[0]);
  }

  @Test
  void aRecordWithOtherComponentsIsNotDecoded() {
    String stored = new String(codec.encode(new Line("tea", 2, null)), StandardCharsets.ISO_8859_1);
    byte[] older = stored.replace("int count", "int price").getBytes(StandardCharsets.ISO_8859_1);
    assertThrows(IllegalArgumentException.class, () -> codec.decode(older));
  }

  @Test
  void anUnserializableValueIsRefusedWithAdvice() {
    var refusal = assertThrows(IllegalArgumentException.class, () -> codec.encode(new Object()));
    assertTrue(refusal.toString().contains("make it a record or Serializable"));
  }

  @Test
  void differentKeysHaveDifferentTexts() {
    List<Object> keys =
        List.of(
            1,
            1L,
            "1",
            '1',
            "",
            SimpleKey.EMPTY,
            new SimpleKey("a, b", "c"),
            new SimpleKey("a", "b, c"),
            new SimpleKey("a\", \"b"),
            new SimpleKey("a", "b"),
            List.of("a", "b"),
            Set.of("a", "b"),
            Map.of("a", "b"),
            new SimpleKey("a", null),
            new SimpleKey("a", "null"),
            new Line("a", 1, null),
            new Line("a", 2, null),
            "x".repeat(9000),
            "x".repeat(9001),
            Date.from(Instant.ofEpochMilli(1)),
            Date.from(Instant.ofEpochMilli(2)));
    assertEquals(keys.size(), keys.stream().map(KeyText::of).distinct().count());
  }

  @Test
  void keyTextsAreStable() {
    assertEquals(
        "Key[[Set[\"a\", \"b\"], Long\"7\", [Integer\"1\"]]]",
        KeyText.of(new SimpleKey(Set.of("b", "a"), 7L, new int[] {1})));
    assertThrows(IllegalArgumentException.class, () -> KeyText.of(codec));
  }
}
