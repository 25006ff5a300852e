package io.capstan.client.shell.data;

import com.fasterxml.jackson.core.JsonGenerator;
import com.google.protobuf.ByteString;
import io.capstan.client.Row;
import io.capstan.client.Value;
import io.capstan.client.shell.Terminal;
import io.capstan.client.shell.output.Json;
import java.io.IOException;
import java.time.Instant;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** The text and JSON formats of CRDT sets and maps. */
final class CollectionOutput {
  private static final byte[] NONE = {};

  private CollectionOutput() {}

  /** Prints one element per line. */
  static void printElements(Terminal terminal, Set<ByteString> elements) {
    var printer = new RowPrinter(terminal, false, true, false);
    elements.forEach(element -> printer.print(new Row(element.toByteArray(), NONE, NONE)));
    printer.finish();
  }

  /** Prints one field per line, with a tab between its name and its value. */
  static void printFields(Terminal terminal, Map<ByteString, Value> fields) {
    var printer = new RowPrinter(terminal, false, false, false);
    fields.forEach(
        (name, value) -> printer.print(new Row(name.toByteArray(), value.bytes(), NONE)));
    printer.finish();
  }

  static void writeElements(JsonGenerator json, Set<ByteString> elements) throws IOException {
    json.writeArrayFieldStart("elements");
    for (ByteString element : elements) {
      json.writeStartObject();
      Json.bytesField(json, "element", element.toByteArray());
      json.writeEndObject();
    }
    json.writeEndArray();
  }

  static void writeFields(JsonGenerator json, Map<ByteString, Value> fields) throws IOException {
    json.writeArrayFieldStart("fields");
    for (Map.Entry<ByteString, Value> field : fields.entrySet()) {
      json.writeStartObject();
      Json.bytesField(json, "field", field.getKey().toByteArray());
      writeValue(json, field.getValue());
      json.writeEndObject();
    }
    json.writeEndArray();
  }

  /** Writes a field's value and, if it has a TTL, its expiration time. */
  static void writeValue(JsonGenerator json, Value value) throws IOException {
    Json.bytesField(json, "value", value.bytes());
    Optional<Instant> expiry = value.expiresAt();
    if (expiry.isPresent()) {
      json.writeStringField("expires_at", expiry.get().toString());
    }
  }
}
