package io.capstan.index;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.ring.KeyRanges;
import io.capstan.v1.IndexDefinition;
import io.capstan.v1.IndexQuery;
import io.capstan.v1.IndexValue;
import java.math.BigDecimal;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Random;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Queries over encoded entries, against a filter and a sort of the plain values. */
class IndexRangeTest {
  private static final IndexDefinition INDEX =
      IndexDefinition.newBuilder().setName("by-a").setId(7).addFields("/0").addFields("/1").build();
  private static final FieldExtractor EXTRACTOR = FieldExtractor.of(INDEX.getFieldsList());
  private static final List<String> LETTERS =
      List.of("", "\0", "\1", "\2", "a", "\uFFFF", "😀", Character.toString(0x10FFFF));
  private static final Comparator<IndexValue> ORDER =
      Comparator.<IndexValue>comparingInt(v -> v.hasBoolean() ? 0 : v.hasNumber() ? 1 : 2)
          .thenComparing(IndexValue::getBoolean)
          .thenComparing(v -> new BigDecimal(v.hasNumber() ? v.getNumber() : "0"))
          .thenComparing(v -> v.getText().codePoints().toArray(), Arrays::compare);

  /** A row whose second field is an array. */
  private record Row(ByteString key, IndexValue first, List<IndexValue> second) {
    List<ByteString> entries() {
      String array = second.stream().map(IndexRangeTest::json).collect(Collectors.joining(","));
      String value = "[" + json(first) + ",[" + array + "]]";
      return EXTRACTOR.extract(key, ByteString.copyFromUtf8(value)).values();
    }
  }

  @Test
  void entriesSortLikeTheirValuesWhateverFollowsThem() {
    var random = new RandomJson(new Random(1));
    for (int i = 0; i < 20_000; i++) {
      Row one = new Row(random.noise(2), value(random), List.of(value(random)));
      Row other = new Row(random.noise(2), value(random), List.of(value(random)));
      int expected =
          Comparator.comparing(Row::first, ORDER)
              .thenComparing(row -> row.second().get(0), ORDER)
              .thenComparing(Row::key, KeyRanges.ORDER)
              .compare(one, other);
      int actual =
          KeyRanges.ORDER.compare(
              one.entries().get(0).concat(one.key()), other.entries().get(0).concat(other.key()));
      assertEquals(Integer.signum(expected), Integer.signum(actual), () -> one + " " + other);
    }
  }

  @Test
  void pagesReturnEachMatchingRowOnceInOrder() {
    int returned = 0;
    for (int seed = 0; seed < 500; seed++) {
      var random = new RandomJson(new Random(seed * 7919L));
      List<IndexValue> pool = Stream.generate(() -> value(random)).limit(6).toList();
      List<Row> rows = new ArrayList<>();
      for (int i = 0; i < 12; i++) {
        ByteString key = random.noise(1).concat(ByteString.copyFromUtf8("" + i));
        rows.add(new Row(key, random.pick(pool), List.of(random.pick(pool), random.pick(pool))));
      }
      IndexQuery query = query(random, pool);
      List<ByteString> expected = model(rows, query);
      assertEquals(expected, read(rows, query), "seed " + seed);
      returned += expected.size();
    }
    assertTrue(returned > 500, "rows: " + returned);
  }

  @Test
  void timesMatchByInstantByPrefixAndBetweenDates() {
    List<Row> rows =
        Stream.of(
                "2026-03-01T00:30+01:00",
                "2026-03-05T10:15:00Z",
                "2026-03-05T11:15:00.5+01:00[Europe/Paris]",
                "2026-03-05T10:16Z")
            .map(time -> new Row(ByteString.copyFromUtf8(time), text(time), List.of(text(""))))
            .toList();
    List<ByteString> keys = rows.stream().map(Row::key).toList();
    assertEquals(keys, read(rows, between("" + Instant.MIN, "" + Instant.MAX)));
    assertEquals(keys.subList(1, 4), read(rows, between("2026-03-01", "2026-03-06")));
    assertEquals(keys.subList(1, 4), read(rows, all().setStartsWith("2026-03").build()));
    assertEquals(keys.subList(1, 3), read(rows, all().setStartsWith("2026-03-05T10:15").build()));
    assertEquals(
        keys.subList(0, 1), read(rows, all().addEqual(text("2026-02-28T23:30:00.000Z")).build()));
  }

  @Test
  void aSpaceAfterADateIsEquivalentToTInRowsBoundsAndPrefixes() {
    List<Row> rows =
        Stream.of(
                "2026-03-05T09:59Z",
                "2026-03-05 12:00:00+02",
                "2026-03-05T10:15Z",
                "2026-03-05 10:30:00,123",
                "2026-03-05 11:00:00+00:00",
                "2026-03-05 notes")
            .map(time -> new Row(ByteString.copyFromUtf8(time), text(time), List.of(text(""))))
            .toList();
    List<ByteString> keys = rows.stream().map(Row::key).toList();
    assertEquals(keys.subList(1, 4), read(rows, between("2026-03-05 10:00", "2026-03-05 11")));
    assertEquals(keys.subList(1, 4), read(rows, all().setStartsWith("2026-03-05 10").build()));
    assertEquals(keys, read(rows, all().setStartsWith("2026-03-05 ").build()));
    assertEquals(keys.subList(5, 6), read(rows, all().setStartsWith("2026-03-05 n").build()));
    assertEquals(
        keys.subList(2, 3), read(rows, all().addEqual(text("2026-03-05 10:15:00+00")).build()));
    invalid("complete time", all().setStartsWith("2026-03-05 10:15:00+00"));
  }

  @Test
  void aQueryThatCannotBeAnsweredIsRefused() {
    IndexValue a = text("a");
    invalid("has 2 fields (/0, /1)", all().addEqual(a).addEqual(a).addEqual(a));
    invalid("a further field", all().addEqual(a).addEqual(a).setStartsWith(""));
    invalid("not both", all().setStartsWith("a").setEnd(a));
    invalid("must both be", all().setStart(number("1")).setEnd(a));
    invalid("must be text", all().addEqual(IndexValue.getDefaultInstance()));
    invalid("surrogate", all().addEqual(text("\uD83D")));
    invalid("complete time", all().setStartsWith("2026-03-05T10:15:00Z"));
    invalid("is empty", all().setTag(ByteString.EMPTY));
    invalid("braces", all().setTag(ByteString.copyFromUtf8("{ann}")));
    for (String number : List.of("", "NaN", "01", "1.", "+1", " 1", "1e", "１")) {
      invalid("not a JSON number", all().addEqual(number(number)));
    }
    IndexValue half = text("x".repeat(511));
    refused(Failure.LIMIT_EXCEEDED, "ENTRY_BYTES_MAX", all().addEqual(half).setEnd(half));
    refused(Failure.LIMIT_EXCEEDED, "ENTRY_BYTES_MAX", all().setStartsWith("x".repeat(1024)));
    refused(Failure.LIMIT_EXCEEDED, "exponent", all().addEqual(number("1e9999999999")));
    refused(Failure.LIMIT_EXCEEDED, "SCAN_ROWS_MAX", all().setLimit(1001));
  }

  @Test
  void aPositionBelongsToOneIndexAndItsEqualValues() {
    Row row = new Row(ByteString.copyFromUtf8("k"), text("b"), List.of(text("b")));
    ByteString sortKey = row.entries().get(0).concat(row.key());
    ByteString position = IndexRange.of(INDEX, all().build()).position(sortKey);
    IndexRange recreated = IndexRange.of(INDEX.toBuilder().setId(8).build(), all().build());
    refused(
        Failure.INDEX_UNKNOWN,
        "not from the index by-a",
        all().setAfter(recreated.position(sortKey)));
    invalid("malformed", all().setAfter(position.substring(0, 4)));
    invalid("other values", all().addEqual(text("a")).setAfter(position));

    IndexRange later = IndexRange.of(INDEX, all().setStart(text("c")).setAfter(position).build());
    assertEquals(later.whole(), later.remaining());
    assertTrue(IndexRange.of(INDEX, all().setEnd(text("a")).setAfter(position).build()).isEmpty());
  }

  /** Reads pages of one row. */
  private static List<ByteString> read(List<Row> rows, IndexQuery query) {
    List<ByteString> keys = new ArrayList<>();
    for (IndexQuery next = query; keys.size() <= rows.size(); ) {
      IndexRange range = IndexRange.of(INDEX, next);
      var first =
          rows.stream()
              .flatMap(row -> range.remainingMatch(row.key(), row.entries()).stream())
              .min(range.order());
      if (first.isEmpty()) {
        break;
      }
      keys.add(range.rowKey(first.get()));
      next = query.toBuilder().setAfter(range.position(first.get())).build();
    }
    return keys;
  }

  private static List<ByteString> model(List<Row> rows, IndexQuery query) {
    Comparator<Row> order =
        Comparator.comparing(Row::first, ORDER)
            .thenComparing(row -> row.second().get(0), ORDER)
            .thenComparing(Row::key, KeyRanges.ORDER);
    return rows.stream()
        .flatMap(row -> row.second().stream().map(v -> new Row(row.key(), row.first(), List.of(v))))
        .filter(entry -> matches(query, List.of(entry.first(), entry.second().get(0))))
        .sorted(query.getReverse() ? order.reversed() : order)
        .map(Row::key)
        .distinct()
        .toList();
  }

  private static boolean matches(IndexQuery query, List<IndexValue> values) {
    for (int i = 0; i < query.getEqualCount(); i++) {
      if (ORDER.compare(query.getEqual(i), values.get(i)) != 0) {
        return false;
      }
    }
    IndexValue next = values.get(Math.min(1, query.getEqualCount()));
    if (query.hasStartsWith()) {
      return next.hasText() && next.getText().startsWith(query.getStartsWith());
    }
    IndexValue start = query.getStart();
    IndexValue end = query.getEnd();
    return (!query.hasStart() || (sameKind(start, next) && ORDER.compare(start, next) <= 0))
        && (!query.hasEnd() || (sameKind(end, next) && ORDER.compare(next, end) < 0));
  }

  private static IndexQuery query(RandomJson random, List<IndexValue> pool) {
    IndexQuery.Builder query = all().setReverse(random.random().nextBoolean());
    for (int i = random.pick(List.of(0, 0, 1, 1, 2)); i > 0; i--) {
      query.addEqual(random.pick(pool));
    }
    IndexValue one = random.pick(pool);
    IndexValue other = random.pick(pool.stream().filter(v -> sameKind(one, v)).toList());
    return switch (query.getEqualCount() == 2 ? 0 : random.random().nextInt(5)) {
      case 0 -> query.build();
      case 1 -> query.setStart(one).build();
      case 2 -> query.setEnd(one).build();
      case 3 -> query.setStart(one).setEnd(other).build();
      default -> query.setStartsWith(random.pick(LETTERS)).build();
    };
  }

  private static IndexValue value(RandomJson random) {
    return switch (random.random().nextInt(5)) {
      case 0 -> IndexValue.newBuilder().setBoolean(random.random().nextBoolean()).build();
      case 1, 2 -> number(random.number());
      default -> text(random.pick(LETTERS) + random.pick(LETTERS));
    };
  }

  private static String json(IndexValue value) {
    if (value.hasText()) {
      return value
          .getText()
          .chars()
          .mapToObj(c -> "\\u" + Integer.toHexString(0x10000 + c).substring(1))
          .collect(Collectors.joining("", "\"", "\""));
    }
    return value.hasNumber() ? value.getNumber() : "" + value.getBoolean();
  }

  private static boolean sameKind(IndexValue one, IndexValue other) {
    return one.getKindCase() == other.getKindCase();
  }

  private static void invalid(String message, IndexQuery.Builder query) {
    refused(Failure.INVALID_ARGUMENT, message, query);
  }

  private static void refused(Failure failure, String message, IndexQuery.Builder builder) {
    IndexQuery query = builder.build();
    var refusal = assertThrows(CapstanException.class, () -> IndexRange.of(INDEX, query));
    assertEquals(failure, refusal.failure());
    assertTrue(refusal.getMessage().contains(message), refusal.getMessage());
  }

  private static IndexQuery between(String start, String end) {
    return all().setStart(text(start)).setEnd(text(end)).build();
  }

  private static IndexQuery.Builder all() {
    return IndexQuery.newBuilder();
  }

  private static IndexValue text(String text) {
    return IndexValue.newBuilder().setText(text).build();
  }

  private static IndexValue number(String number) {
    return IndexValue.newBuilder().setNumber(number).build();
  }
}
