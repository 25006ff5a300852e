package io.capstan.server.frontend.rest.call;

import com.fasterxml.jackson.core.io.JsonStringEncoder;
import com.google.protobuf.ByteString;
import io.capstan.tuple.Tuple;
import io.capstan.util.JsonWriter;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** The fields with which a response gives a key. */
public enum KeyForm {
  PLAIN,
  /** Adds {@code key_tuple} to keys that are tuples, in the form that {@link TupleParser} reads. */
  WITH_TUPLE;

  /** The greatest integer that no JSON parser rounds. */
  private static final long EXACT_MAX = (1L << 53) - 1;

  /** The size of the field's name and brackets. */
  private static final int TUPLE_BYTES = 32;

  public static KeyForm of(Query query) {
    return query.flag("tuples") ? WITH_TUPLE : PLAIN;
  }

  public static Optional<Tuple> tuple(ByteString key) {
    return key.isValidUtf8() ? Tuple.parse(key.toStringUtf8()) : Optional.empty();
  }

  public JsonWriter write(JsonWriter json, ByteString key) {
    json.bytes("key", key);
    if (this == WITH_TUPLE) {
      tuple(key).ifPresent(tuple -> json.raw("key_tuple", format(tuple)));
    }
    return json;
  }

  /** Returns an upper bound on the size of what {@link #write} writes for the key. */
  public long encodedSize(ByteString key) {
    return Json.encodedSize(key) + (this == PLAIN ? 0 : TUPLE_BYTES + 3L * key.size());
  }

  private static String format(Tuple tuple) {
    List<String> all = tuple.components().stream().map(KeyForm::component).toList();
    String tag =
        IntStream.range(0, tuple.tagged())
            .mapToObj(i -> i < all.size() ? all.get(i) : "null")
            .collect(Collectors.joining(",", "[", "]"));
    return Stream.concat(
            tuple.tagged() == 0 ? Stream.of() : Stream.of(tag), all.stream().skip(tuple.tagged()))
        .collect(Collectors.joining(",", "[", "]"));
  }

  private static String component(Object value) {
    if (value instanceof String text) {
      return '"' + String.valueOf(JsonStringEncoder.getInstance().quoteAsString(text)) + '"';
    }
    if (value instanceof Long number) {
      return number >= -EXACT_MAX && number <= EXACT_MAX ? number.toString() : typed("int", value);
    }
    if (value instanceof Double) {
      return typed("double", value);
    }
    return typed(value instanceof Instant ? "time" : "uuid", value);
  }

  private static String typed(String type, Object value) {
    return "{\"" + type + "\":\"" + value + "\"}";
  }
}
