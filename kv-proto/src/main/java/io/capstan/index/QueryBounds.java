package io.capstan.index;

import static io.capstan.index.IndexDefinitions.invalid;
import static io.capstan.index.IndexDefinitions.quoted;
import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.protobuf.ByteString;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.ring.KeyRanges;
import io.capstan.util.Spelling;
import io.capstan.v1.IndexDefinition;
import io.capstan.v1.IndexQuery;
import io.capstan.v1.IndexValue;
import io.capstan.v1.KeyRange;
import java.util.Arrays;

/** The validation of a query's conditions, and their translation into a range of sort keys. */
final class QueryBounds {
  private static final KeyRange ALL =
      range(oneByte(ValueEncoder.FALSE), oneByte(ValueEncoder.TEXT + ValueEncoder.KIND_STEP));

  private QueryBounds() {}

  static KeyRange of(IndexDefinition index, IndexQuery query) {
    boolean bounded = query.hasStart() || query.hasEnd();
    if (bounded && query.hasStartsWith()) {
      throw invalid("a query can have a prefix or a range, but not both");
    }
    checkFieldCount(index, query.getEqualCount(), bounded || query.hasStartsWith());
    if (bounded) {
      return between(query);
    }
    ValueEncoder values = equalValues(query);
    if (query.hasStartsWith()) {
      values.textPrefix(prefix(query.getStartsWith()));
    }
    return values.size() == 0 ? ALL : KeyRanges.prefix(bytes(values));
  }

  static ValueEncoder equalValues(IndexQuery query) {
    var values = new ValueEncoder();
    query.getEqualList().forEach(value -> append(values, value));
    return values;
  }

  private static void checkFieldCount(IndexDefinition index, int equal, boolean ranged) {
    int fields = index.getFieldsCount();
    if (equal + (ranged ? 1 : 0) > fields) {
      throw invalid(
          "the index %s has %d field%s (%s), but the query has %d value%s%s"
              .formatted(
                  index.getName(),
                  fields,
                  fields == 1 ? "" : "s",
                  Spelling.visible(String.join(", ", index.getFieldsList())),
                  equal,
                  equal == 1 ? "" : "s",
                  ranged ? ", and a range or prefix for a further field" : ""));
    }
  }

  /** Replaces a missing bound with the edge of the other bound's kind. */
  private static KeyRange between(IndexQuery query) {
    ByteString equal = bytes(equalValues(query));
    ByteString start = bound(query, query.hasStart() ? query.getStart() : query.getEnd());
    ByteString end = bound(query, query.hasEnd() ? query.getEnd() : query.getStart());
    int kind = start.byteAt(equal.size()) & -ValueEncoder.KIND_STEP;
    if (kind != (end.byteAt(equal.size()) & -ValueEncoder.KIND_STEP)) {
      throw invalid("the start and the end must both be text, both numbers, or both booleans");
    }
    return range(
        query.hasStart() ? start : equal.concat(oneByte(kind)),
        query.hasEnd() ? end : equal.concat(oneByte(kind + ValueEncoder.KIND_STEP)));
  }

  private static ByteString bound(IndexQuery query, IndexValue value) {
    ValueEncoder values = equalValues(query);
    append(values, value);
    return bytes(values);
  }

  /**
   * Does not complete a partial time, so that a prefix such as 2026-03-05T10:15 matches that whole
   * minute of UTC. A complete time in another form would silently miss the rows that have it.
   */
  private static byte[] prefix(String prefix) {
    byte[] text = TimeText.withT(utf8(prefix));
    if (TimeText.isInstant(text) && !Arrays.equals(text, TimeText.normalize(text))) {
      throw invalid(
          ("the prefix %s is a complete time; query for that value or for a range, or give the"
                  + " beginning of a time in UTC, such as 2026-03-05T10")
              .formatted(quoted(prefix)));
    }
    return text;
  }

  private static void append(ValueEncoder values, IndexValue value) {
    switch (value.getKindCase()) {
      case TEXT -> values.text(utf8(value.getText()));
      case NUMBER -> values.number(number(value.getNumber()), 0);
      case BOOLEAN -> values.bool(value.getBoolean());
      case KIND_NOT_SET -> throw invalid("a query's value must be text, a number or a boolean");
    }
  }

  private static byte[] utf8(String text) {
    IndexDefinitions.checkUnicode("a query's value", text);
    return text.getBytes(UTF_8);
  }

  private static byte[] number(String text) {
    byte[] json = text.getBytes(UTF_8);
    if (JsonTokens.numberEnd(json, 0) != json.length) {
      throw invalid(quoted(text) + " is not a JSON number, such as 42, -0.5 or 1e9");
    }
    return json;
  }

  private static ByteString bytes(ValueEncoder values) {
    if (values.isOversized()) {
      throw CapstanException.of(
          Failure.LIMIT_EXCEEDED,
          ("the query's values need more than ENTRY_BYTES_MAX = %d bytes, or an exponent needs"
                  + " more than 32 bits; rows with such values are not in the index")
              .formatted(FieldExtractor.ENTRY_BYTES_MAX));
    }
    return values.toByteString();
  }

  private static KeyRange range(ByteString start, ByteString end) {
    boolean inverted = KeyRanges.ORDER.compare(start, end) > 0;
    return KeyRange.newBuilder().setStart(start).setEnd(inverted ? start : end).build();
  }

  private static ByteString oneByte(int value) {
    return ByteString.copyFrom(new byte[] {(byte) value});
  }
}
