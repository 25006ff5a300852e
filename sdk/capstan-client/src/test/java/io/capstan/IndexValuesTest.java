package io.capstan;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.JsonValue;
import com.fasterxml.jackson.core.json.JsonWriteFeature;
import com.fasterxml.jackson.databind.SerializationFeature;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.fasterxml.jackson.datatype.jsr310.JavaTimeModule;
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
import java.util.stream.Stream;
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

  private static final List<Codec<Holder>> JSON =
      List.of(JsonCodec.of(Holder.class), Jackson3Codec.of(Holder.class));

  record Holder(Object field) {}

  record OrderId(@JsonValue long number) {}

  enum Status {
    @JsonProperty("open")
    OPEN
  }

  /** Asserts that a query that converts with one codec finds the row that another has written. */
  private static void assertFound(Codec<?> converter, Codec<Holder> writer, Object value) {
    var index = IndexDefinition.newBuilder().setName("i").addFields("/field").build();
    ByteString row = ByteString.copyFrom(writer.encode(new Holder(value)));
    IndexValue converted = IndexValues.of(converter, value);
    var query = io.capstan.v1.IndexQuery.newBuilder().addEqual(converted).build();
    var entries = FieldExtractor.of(index.getFieldsList()).extract(ByteString.EMPTY, row).values();
    assertTrue(
        IndexRange.of(index, query).firstMatch(entries).isPresent(),
        () -> converted + " does not find " + row.toStringUtf8());
  }

  @Test
  void aValueFindsTheRowThatAJsonCodecWritesEvenIfTheQueryHasAnotherCodec() {
    for (Codec<Holder> codec : JSON) {
      for (Object value : STANDARD) {
        assertFound(codec, codec, value);
        assertFound(Codec.utf8(), codec, value);
      }
    }
  }

  @Test
  void theAnnotationsOfAValuesTypeAndTheSettingsOfAMapperApply() {
    for (Codec<Holder> codec : JSON) {
      assertFound(codec, codec, Status.OPEN);
      assertFound(codec, codec, new OrderId(7));
    }
    JsonMapper mapper =
        JsonMapper.builder()
            .addModule(new JavaTimeModule())
            .enable(SerializationFeature.WRITE_ENUMS_USING_INDEX)
            .enable(JsonWriteFeature.WRITE_NUMBERS_AS_STRINGS)
            .build();
    Codec<Holder> custom = JsonCodec.of(Holder.class, mapper);
    List.of(Status.OPEN, 42L, Instant.ofEpochSecond(5, 1))
        .forEach(value -> assertFound(custom, custom, value));
    assertRefused(custom, LocalDate.EPOCH, "this java.time.LocalDate");
  }

  @Test
  void aValueThatNoFieldCanHaveIsRefused() {
    for (Codec<?> codec : Stream.concat(JSON.stream(), Stream.of(Codec.utf8())).toList()) {
      assertRefused(codec, Double.NaN, "NaN");
      assertRefused(codec, Float.POSITIVE_INFINITY, "Infinity");
      assertRefused(codec, new Holder("a"), "IndexValuesTest$Holder");
      assertRefused(codec, new Object(), "java.lang.Object");
      assertRefused(codec, List.of("a"), "one element of an array");
      assertThrows(IllegalArgumentException.class, () -> IndexValues.of(codec, "\ud800"));
      assertEquals(
          IndexValues.NULL,
          assertThrows(NullPointerException.class, () -> IndexValues.of(codec, null)).getMessage());
    }
  }

  private static void assertRefused(Codec<?> codec, Object value, String reason) {
    var refused = assertThrows(IllegalArgumentException.class, () -> IndexValues.of(codec, value));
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
