package io.capstan;

import com.google.protobuf.ByteString;
import io.capstan.internal.sdk.request.KeyText;
import io.capstan.v1.IndexValue;
import java.math.BigDecimal;
import java.nio.charset.StandardCharsets;
import java.time.ZoneId;
import java.time.temporal.TemporalAccessor;
import java.time.temporal.TemporalAmount;
import java.util.Objects;
import java.util.UUID;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** The conversions of an {@link IndexQuery}'s arguments to their forms in a request. */
final class IndexValues {
  static final String NULL = "a value of the query is null, but indexes omit null fields";

  private static final Pattern TAG = Pattern.compile("\\{[^}]+}|[^{}]+");

  private IndexValues() {}

  /** Converts a value as {@code codec} writes it in a row. */
  static IndexValue of(Codec<?> codec, Object value) {
    Objects.requireNonNull(value, NULL);
    if ((value instanceof Double || value instanceof Float)
        && !Double.isFinite(((Number) value).doubleValue())) {
      throw new IllegalArgumentException(
          "a query cannot use " + value + "; JSON has no such number");
    }
    Object field = codec.fieldValue(value);
    IndexValue.Builder converted = IndexValue.newBuilder();
    if (field instanceof String text) {
      return converted.setTextBytes(utf8(text)).build();
    }
    if (field instanceof Boolean flag) {
      return converted.setBoolean(flag).build();
    }
    if (field instanceof Number number) {
      return converted.setNumber(new BigDecimal(number.toString()).toString()).build();
    }
    throw unusable(value, null);
  }

  /** Encodes text strictly, because protobuf would turn an unpaired surrogate into a {@code ?}. */
  static ByteString utf8(String text) {
    return ByteString.copyFrom(TextCodec.UTF_8.encode(text));
  }

  /** Returns the default of {@link Codec#fieldValue}. */
  static Object standard(Object value) {
    if (value instanceof Enum<?> constant) {
      return constant.name();
    }
    boolean isText =
        value instanceof CharSequence
            || value instanceof Character
            || value instanceof UUID
            || value instanceof TemporalAccessor
            || value instanceof TemporalAmount
            || value instanceof ZoneId;
    return isText ? value.toString() : value;
  }

  static IllegalArgumentException unusable(Object value, @Nullable Exception cause) {
    return new IllegalArgumentException(
        "a query cannot use this %s, because the keyspace's codec does not write it as text, a number or a boolean; pass the value of one field, or one element of an array"
            .formatted(value.getClass().getTypeName()),
        cause);
  }

  /** Returns the hash tag that a key stands for, without its braces. */
  static <K> ByteString tag(Codec<K> codec, K tag) {
    ByteString key =
        ByteString.copyFrom(codec.encode(Objects.requireNonNull(tag, "the tag is null")));
    String bytes = key.toString(StandardCharsets.ISO_8859_1);
    boolean braced = bytes.startsWith("{");
    if (tag instanceof Key && !(braced && TAG.matcher(bytes).matches())) {
      throw new IllegalArgumentException(
          "%s is not a hash tag; with Codec.tuple(n), pass exactly the first n components, where n is at least 1"
              .formatted(KeyText.printed(tag)));
    }
    if (!TAG.matcher(bytes).matches()) {
      throw new IllegalArgumentException(
          "'%s' is not a hash tag; for keys such as {ann}cart, pass ann"
              .formatted(KeyText.printed(tag)));
    }
    return braced ? key.substring(1, key.size() - 1) : key;
  }
}
