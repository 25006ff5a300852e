package io.capstan.client.shell.data;

import com.google.protobuf.ByteString;
import io.capstan.client.Row;
import io.capstan.client.shell.Terminal;
import io.capstan.client.shell.output.Bytes;
import io.capstan.client.shell.output.TuplesFlag;
import io.capstan.util.JsonWriter;

/** A printer for rows that warns once if some do not fit line-based output. Not thread-safe. */
final class RowPrinter {
  private final Terminal terminal;
  private final boolean json;
  private final boolean keys;
  private final boolean values;
  private final TuplesFlag tuples;
  private boolean hasUnprintable;

  RowPrinter(Terminal terminal, boolean json, boolean keysOnly, boolean valuesOnly) {
    this(terminal, json, keysOnly, valuesOnly, new TuplesFlag());
  }

  RowPrinter(
      Terminal terminal, boolean json, boolean keysOnly, boolean valuesOnly, TuplesFlag tuples) {
    this.tuples = tuples;
    this.terminal = terminal;
    this.json = json;
    this.keys = !valuesOnly;
    this.values = !keysOnly;
  }

  void print(Row row) {
    print(row, row.key().length);
  }

  /** Prints a row whose key is followed by the name of an element or a field. */
  void print(Row row, int keyBytes) {
    ByteString whole = ByteString.copyFrom(row.key());
    ByteString key = whole.substring(0, keyBytes);
    if (json) {
      printJson(row, key);
      return;
    }
    if (keys) {
      write(
          tuples
              .readable(key)
              .map(text -> ByteString.copyFromUtf8(text).concat(whole.substring(keyBytes)))
              .orElse(whole)
              .toByteArray());
    }
    if (keys && values) {
      terminal.out().write('\t');
    }
    if (values) {
      write(row.value());
    }
    terminal.out().write('\n');
  }

  /** Prints a warning if any key or value was not single-line text. Call after the last row. */
  void finish() {
    if (hasUnprintable) {
      terminal.warn("some keys or values contain newlines or other unprintable bytes; use --json");
    }
  }

  private void write(byte[] bytes) {
    hasUnprintable |= !Bytes.fitOneLine(bytes);
    terminal.out().write(bytes, 0, bytes.length);
  }

  private void printJson(Row row, ByteString key) {
    JsonWriter.print(
        terminal.out(),
        fields -> {
          if (keys) {
            tuples.write(fields.bytes("key", row.key()), key);
          }
          if (values) {
            fields.bytes("value", row.value());
          }
          if (row.version().length > 0) { // a transaction's own write has none yet
            fields.field("version", Bytes.hex(row.version()));
          }
        });
  }
}
