package io.capstan.client.shell.data;

import com.google.protobuf.ByteString;
import io.capstan.client.Row;
import io.capstan.client.Value;
import io.capstan.client.shell.Terminal;
import io.capstan.util.JsonWriter;
import java.time.Instant;
import java.util.Map;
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

  static void writeElements(JsonWriter json, Set<ByteString> elements) {
    json.objects("elements", elements, (item, element) -> item.bytes("element", element));
  }

  static void writeFields(JsonWriter json, Map<ByteString, Value> fields) {
    json.objects(
        "fields",
        fields.entrySet(),
        (item, field) -> {
          item.bytes("field", field.getKey());
          writeValue(item, field.getValue());
        });
  }

  /** Writes a field's value and, if it has a TTL, its expiration time. */
  static void writeValue(JsonWriter json, Value value) {
    json.bytes("value", value.bytes())
        .optional("expires_at", value.expiresAt().map(Instant::toString).orElse(null));
  }
}
