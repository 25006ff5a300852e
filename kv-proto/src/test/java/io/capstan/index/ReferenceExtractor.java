package io.capstan.index;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonPointer;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.core.StreamReadConstraints;
import com.google.protobuf.ByteString;
import io.capstan.ring.KeyRanges;
import io.capstan.v1.IndexValue;
import java.io.IOException;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** A slow, obvious extractor, which parses with Jackson and encodes with the JDK's numbers. */
final class ReferenceExtractor {
  private static final JsonFactory JACKSON =
      JsonFactory.builder()
          .streamReadConstraints(
              StreamReadConstraints.builder().maxNestingDepth(128).maxNumberLength(1 << 20).build())
          .build();

  private static final Object UNUSABLE = new Object();
  private static final ByteString TOO_LARGE = ByteString.copyFrom(new byte[2000]);

  private ReferenceExtractor() {}

  static Extraction extract(List<String> fields, ByteString key, ByteString value) {
    Object document = parse(value).orElse(UNUSABLE);
    List<Object> found = fields.stream().map(f -> at(document, JsonPointer.compile(f))).toList();
    if (found.stream().anyMatch(field -> usable(field).isEmpty())) {
      return Extraction.SKIPPED;
    }
    if (found.stream().filter(List.class::isInstance).count() > 1) {
      return Extraction.OVERSIZED;
    }
    List<ByteString> entries = List.of(ByteString.EMPTY);
    for (Object field : found) {
      entries =
          entries.stream()
              .flatMap(start -> usable(field).stream().map(each -> start.concat(encode(each))))
              .distinct()
              .sorted(KeyRanges.ORDER)
              .toList();
    }
    boolean fits =
        entries.stream().allMatch(entry -> entry.size() <= 1024)
            && entries.stream().mapToInt(entry -> entry.size() + key.size() + 32).sum() <= 16_384;
    return fits ? new Extraction(Extraction.Outcome.INDEXED, entries) : Extraction.OVERSIZED;
  }

  private static Optional<Object> parse(ByteString value) {
    if (!value.isValidUtf8()) {
      return Optional.empty();
    }
    try (JsonParser json = JACKSON.createParser(value.toStringUtf8().replaceFirst("^\uFEFF", ""))) {
      if (json.nextToken() == null) {
        return Optional.empty();
      }
      Object document = read(json);
      return json.nextToken() == null ? Optional.of(document) : Optional.empty();
    } catch (IOException invalid) {
      return Optional.empty();
    }
  }

  private static Object read(JsonParser json) throws IOException {
    if (json.hasToken(JsonToken.START_OBJECT)) {
      var members = new HashMap<String, Object>();
      while (json.nextToken() != JsonToken.END_OBJECT) {
        String name = json.currentName();
        json.nextToken();
        members.put(name, read(json));
      }
      return members;
    }
    if (json.hasToken(JsonToken.START_ARRAY)) {
      var elements = new ArrayList<Object>();
      while (json.nextToken() != JsonToken.END_ARRAY) {
        elements.add(read(json));
      }
      return elements;
    }
    return switch (json.currentToken()) {
      case VALUE_NULL -> UNUSABLE;
      case VALUE_STRING -> json.getText();
      case VALUE_TRUE, VALUE_FALSE -> json.getBooleanValue();
      default -> IndexValue.newBuilder().setNumber(json.getText()).build();
    };
  }

  private static Object at(Object value, JsonPointer pointer) {
    if (pointer.matches()) {
      return value;
    }
    if (value instanceof Map<?, ?> object && object.containsKey(pointer.getMatchingProperty())) {
      return at(object.get(pointer.getMatchingProperty()), pointer.tail());
    }
    int position = pointer.getMatchingIndex();
    return value instanceof List<?> array && position >= 0 && position < array.size()
        ? at(array.get(position), pointer.tail())
        : UNUSABLE;
  }

  private static List<?> usable(Object field) {
    List<?> values = field instanceof List<?> array ? array : List.of(field);
    return values.stream()
        .filter(v -> v instanceof String || v instanceof Boolean || v instanceof IndexValue)
        .toList();
  }

  private static ByteString encode(Object value) {
    if (value instanceof Boolean flag) {
      return bytes(flag ? 0x11 : 0x10);
    }
    return value instanceof IndexValue number ? number(number.getNumber()) : text((String) value);
  }

  /** Shares the normalization of times, which {@link TimeTextTest} compares with the JDK's. */
  private static ByteString text(String text) {
    ByteString utf8 =
        text.codePoints()
            .mapToObj(c ->
                c >= 0xD800 && c <= 0xDFFF
                    ? bytes(0xED, 0x80 | ((c >> 6) & 0x3F), 0x80 | (c & 0x3F))
                    : ByteString.copyFrom(Character.toString(c), UTF_8))
            .reduce(ByteString.EMPTY, ByteString::concat);
    ByteString encoded = bytes(0x30);
    for (byte each : TimeText.normalize(utf8.toByteArray())) {
      encoded = encoded.concat(each == 0 || each == 1 ? bytes(1, each + 1) : bytes(each));
    }
    return encoded.concat(bytes(0));
  }

  private static ByteString number(String text) {
    String[] parts = text.split("[eE]", -1);
    BigDecimal number = new BigDecimal(parts[0]).stripTrailingZeros();
    if (number.signum() == 0) {
      return bytes(0x21);
    }
    BigInteger exponent =
        new BigInteger(parts.length == 1 ? "0" : parts[1])
            .add(BigInteger.valueOf((long) number.precision() - number.scale()));
    if (exponent.bitLength() > 31) {
      return TOO_LARGE;
    }
    ByteString magnitude = exponent(exponent.intValue());
    String digits = number.unscaledValue().abs() + "0";
    for (int i = 0; i + 2 <= digits.length(); i += 2) {
      magnitude = magnitude.concat(bytes(Integer.parseInt(digits.substring(i, i + 2)) + 1));
    }
    ByteString encoded = bytes(number.signum() < 0 ? 0x20 : 0x22);
    for (byte each : magnitude.concat(bytes(0))) {
      encoded = encoded.concat(bytes(number.signum() < 0 ? ~each : each));
    }
    return encoded;
  }

  private static ByteString exponent(int exponent) {
    return exponent >= -126 && exponent <= 126
        ? bytes(exponent + 128)
        : bytes(exponent < 0 ? 0 : 0xFF)
            .concat(ByteString.copyFrom(ByteBuffer.allocate(4).putInt(exponent).array()));
  }

  private static ByteString bytes(int... values) {
    byte[] bytes = new byte[values.length];
    for (int i = 0; i < values.length; i++) {
      bytes[i] = (byte) values[i];
    }
    return ByteString.copyFrom(bytes);
  }
}
