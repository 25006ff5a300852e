package io.capstan.client.shell.bulk.mapping;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import io.capstan.client.shell.bulk.input.JsonSyntax;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Base64;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Predicate;

/**
 * A JSON value that keeps its source text.
 *
 * @param text the content of a string, or the literal of another scalar
 * @param source the bytes of an object or array, and otherwise empty
 */
@SuppressWarnings("ArrayRecordComponent") // never compared
record JsonValue(JsonToken kind, String text, byte[] source) {
  private static final byte[] NONE = {};

  /** Validates a record and returns its wanted members. */
  static Map<String, JsonValue> membersOf(byte[] record, Predicate<String> wanted)
      throws IOException, InvalidRecordException {
    try (JsonParser parser = JsonSyntax.strict(record)) {
      if (parser.nextToken() != JsonToken.START_OBJECT) {
        throw new InvalidRecordException(
            parser.hasToken(JsonToken.START_ARRAY)
                ? "the line is a JSON array; --format json loads its elements"
                : "the line is not a JSON object");
      }
      Map<String, JsonValue> members = read(parser, record, wanted);
      if (parser.nextToken() != null) {
        throw new InvalidRecordException("unexpected text after the JSON object");
      }
      return members;
    }
  }

  /** Returns the wanted members, or array elements by index. A scalar has none. */
  Map<String, JsonValue> children(Predicate<String> wanted) throws IOException {
    if (!kind.isStructStart()) {
      return Map.of();
    }
    try (JsonParser parser = JsonSyntax.strict(source)) {
      parser.nextToken();
      return read(parser, source, wanted);
    }
  }

  private static Map<String, JsonValue> read(
      JsonParser parser, byte[] source, Predicate<String> wanted) throws IOException {
    boolean array = parser.hasToken(JsonToken.START_ARRAY);
    Map<String, JsonValue> children = new HashMap<>();
    for (int index = 0; !parser.nextValue().isStructEnd(); index++) {
      String name = array ? Integer.toString(index) : parser.currentName();
      if (wanted.test(name)) {
        children.put(name, current(parser, source));
      }
      parser.skipChildren();
    }
    return children;
  }

  private static JsonValue current(JsonParser parser, byte[] source) throws IOException {
    JsonToken kind = parser.currentToken();
    if (!kind.isStructStart()) {
      return new JsonValue(kind, parser.getText(), NONE);
    }
    int from = (int) parser.currentTokenLocation().getByteOffset();
    int to = (int) parser.skipChildren().currentLocation().getByteOffset();
    return new JsonValue(kind, "", Arrays.copyOfRange(source, from, to));
  }

  /** Returns a string as UTF-8, and any other value verbatim. {@code name} is for errors. */
  byte[] bytes(String name) throws InvalidRecordException {
    if (kind == JsonToken.VALUE_NULL) {
      throw new InvalidRecordException("\"" + name + "\" is null");
    }
    if (kind.isStructStart()) {
      return source;
    }
    try {
      ByteBuffer encoded = StandardCharsets.UTF_8.newEncoder().encode(CharBuffer.wrap(text));
      byte[] bytes = new byte[encoded.remaining()];
      encoded.get(bytes);
      return bytes;
    } catch (CharacterCodingException e) {
      throw new InvalidRecordException("\"" + name + "\" contains an unpaired surrogate");
    }
  }

  byte[] fromBase64(String name) throws InvalidRecordException {
    try {
      return Base64.getDecoder().decode(kind == JsonToken.VALUE_STRING ? text : "?");
    } catch (IllegalArgumentException e) {
      throw new InvalidRecordException("\"" + name + "\" is not valid base64");
    }
  }

  /** Returns the value without whitespace between its tokens. */
  JsonValue minified() {
    var minified = new ByteArrayOutputStream(source.length);
    boolean quoted = false;
    boolean escaped = false;
    for (byte next : source) {
      if (quoted || next > ' ') {
        minified.write(next);
      }
      quoted ^= next == '"' && !escaped;
      escaped = next == '\\' && !escaped;
    }
    return new JsonValue(kind, text, minified.toByteArray());
  }
}
