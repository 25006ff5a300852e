package io.capstan.jepsen.lab;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * A JSON object of scalars and nested objects, flattened to a map of strings.
 *
 * @param values the values by field name; a nested field is named {@code outer/inner}
 */
record FlatJson(Map<String, String> values) {
  private static final JsonFactory JSON = new JsonFactory();

  FlatJson {
    values = Map.copyOf(values);
  }

  /**
   * Parses exactly one JSON object.
   *
   * @throws IOException if the text is not such an object or has trailing content
   */
  static FlatJson parse(String text) throws IOException {
    Map<String, String> values = new LinkedHashMap<>();
    try (JsonParser json = JSON.createParser(text)) {
      if (json.nextToken() != JsonToken.START_OBJECT) {
        throw new IOException("not an object");
      }
      read(json, "", values);
      if (json.nextToken() != null) {
        throw new IOException("more than one object");
      }
    }
    return new FlatJson(values);
  }

  private static void read(JsonParser json, String prefix, Map<String, String> values)
      throws IOException {
    while (json.nextToken() == JsonToken.FIELD_NAME) {
      String name = prefix + json.currentName();
      JsonToken token = json.nextToken();
      if (token == JsonToken.START_OBJECT) {
        read(json, name + "/", values);
      } else if (token.isScalarValue()) {
        values.put(name, json.getText());
      } else {
        throw new IOException("\"" + name + "\" is neither a scalar nor an object");
      }
    }
  }

  /**
   * Returns the value of a field.
   *
   * @throws IOException if the field is missing
   */
  String text(String name) throws IOException {
    String value = values.get(name);
    if (value == null) {
      throw new IOException("\"" + name + "\" is missing");
    }
    return value;
  }

  /** Returns the fields of a nested object. */
  Map<String, String> under(String name) {
    Map<String, String> inner = new LinkedHashMap<>();
    values.forEach(
        (key, value) -> {
          if (key.startsWith(name + "/")) {
            inner.put(key.substring(name.length() + 1), value);
          }
        });
    return inner;
  }
}
