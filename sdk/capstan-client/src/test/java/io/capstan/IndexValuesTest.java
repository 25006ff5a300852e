package io.capstan;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.capstan.index.FieldExtractor;
import io.capstan.index.IndexRange;
import io.capstan.v1.IndexDefinition;
import io.capstan.v1.IndexValue;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.Month;
import java.time.OffsetDateTime;
import java.time.Year;
import java.time.ZoneId;
import java.time.ZonedDateTime;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Test;

/** Compares the values of queries with the fields that the codecs write. */
class IndexValuesTest {
  private static final List<Object> STANDARD =
      List.of(
          "Zoë \"42\"",
          "",
          'c',
          true,
          (byte) 7,
          -42,
          Long.MAX_VALUE,
          0.1f,
          0.1,
          -0.0,
          1e300,
          new BigDecimal("12345678901234567890.50"),
          new BigDecimal("1E+3"),
          BigInteger.TEN.pow(30),
          Month.MAY,
          UUID.fromString("0190f5c2-7a3b-7c4d-8e5f-0123456789ab"),
          Instant.parse("2026-03-05T10:15:00.000000001Z"),
          OffsetDateTime.parse("2026-03-05T10:15+01:00"),
          ZonedDateTime.parse("2026-03-05T10:15+01:00[Europe/Paris]"),
          LocalDateTime.parse("2026-03-05T10:15"),
          LocalDate.parse("2026-03-05"),
          Year.of(2026),
          Duration.ofMinutes(90),
          ZoneId.of("Europe/Paris"));

  record Holder(Object field) {}

  @Test
  void aValueFindsTheRowThatTheJsonCodecWrites() {
    var index = IndexDefinition.newBuilder().setName("i").addFields("/field").build();
    for (Object value : STANDARD) {
      ByteString row = ByteString.copyFrom(Codec.json(Holder.class).encode(new Holder(value)));
      IndexValue converted = IndexValues.of(value);
      var query = io.capstan.v1.IndexQuery.newBuilder().addEqual(converted).build();
      var entries =
          FieldExtractor.of(index.getFieldsList()).extract(ByteString.EMPTY, row).values();
      assertTrue(
          IndexRange.of(index, query).firstMatch(entries).isPresent(),
          () -> converted + " does not find " + row.toStringUtf8());
    }
  }

  @Test
  void aValueThatNoFieldCanHaveIsRefused() {
    assertRefused(Double.NaN, "NaN");
    assertRefused(new Holder("a"), "IndexValuesTest$Holder");
    assertRefused(List.of("a"), "one element of an array");
    assertRefused("\ud800", "surrogate");
    assertThrows(NullPointerException.class, () -> IndexValues.of(null));
  }

  private static void assertRefused(Object value, String reason) {
    var refused = assertThrows(IllegalArgumentException.class, () -> IndexValues.of(value));
    assertTrue(refused.getMessage().contains(reason), refused.getMessage());
  }

  @Test
  void aTagIsExactlyTheTaggedPartOfAKey() {
    assertEquals("ann#", IndexValues.tag(Codec.tuple(1), Key.of("ann")).toStringUtf8());
    assertEquals("a#|7b#", IndexValues.tag(Codec.tuple(2), Key.of("a", "{")).toStringUtf8());
    assertEquals("ann", IndexValues.tag(Codec.utf8(), "ann").toStringUtf8());
    assertEquals("ann", IndexValues.tag(Codec.utf8(), "{ann}").toStringUtf8());

    for (int tagged : List.of(0, 1, 3)) {
      assertThrows(
          IllegalArgumentException.class,
          () -> IndexValues.tag(Codec.tuple(tagged), Key.of("a", "b")));
    }
    for (String text : List.of("", "{}", "{ann", "{ann}cart", "cart{ann}")) {
      assertThrows(IllegalArgumentException.class, () -> IndexValues.tag(Codec.utf8(), text));
    }
  }
}
