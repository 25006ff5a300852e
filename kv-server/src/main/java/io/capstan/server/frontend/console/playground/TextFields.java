package io.capstan.server.frontend.console.playground;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.JsonToken;
import com.google.protobuf.ByteString;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.util.JsonWriter;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Set;

/** A JSON object with only string fields. A missing field reads as an empty string. */
record TextFields(Map<String, String> fields) {

  /** Parses an object. Throws INVALID_ARGUMENT if it is malformed or has an unknown field. */
  static TextFields parse(ByteString body, Set<String> allowed) {
    Map<String, String> fields = new HashMap<>();
    try (JsonParser json = JsonWriter.FACTORY.createParser(body.newInput())) {
      require(json.nextToken() == JsonToken.START_OBJECT, "expected a JSON object");
      while (json.nextToken() == JsonToken.FIELD_NAME) {
        String name = json.currentName();
        require(
            allowed.contains(name),
            "unknown field \"%s\"; expected one of %s".formatted(name, allowed));
        require(json.nextToken() == JsonToken.VALUE_STRING, "\"" + name + "\" must be a string");
        require(fields.put(name, json.getText()) == null, "\"" + name + "\" appears twice");
      }
      require(json.nextToken() == null, "unexpected content after the object");
    } catch (JsonProcessingException e) {
      throw invalid(e.getOriginalMessage());
    } catch (IOException e) {
      throw new UncheckedIOException(e); // reading from memory never fails
    }
    return new TextFields(Map.copyOf(fields));
  }

  String text(String name) {
    return fields.getOrDefault(name, "");
  }

  /**
   * Parses a field as an enum constant, ignoring case.
   *
   * @param prefix the common prefix of the constant names, which the field omits
   * @param missing the default for an empty field
   * @throws CapstanException INVALID_ARGUMENT
   */
  <E extends Enum<E>> E choice(String name, String prefix, E missing) {
    String text = text(name);
    return Arrays.stream(missing.getDeclaringClass().getEnumConstants())
        .filter(each ->
            text.isEmpty()
                ? each == missing
                : each.name().equals(prefix + text.toUpperCase(Locale.ROOT)))
        .findFirst()
        .orElseThrow(() -> invalid("\"%s\" cannot be \"%s\"".formatted(name, text)));
  }

  static void require(boolean condition, String message) {
    if (!condition) {
      throw invalid(message);
    }
  }

  private static CapstanException invalid(String message) {
    return CapstanException.of(Failure.INVALID_ARGUMENT, "the request cannot be read: " + message);
  }
}
