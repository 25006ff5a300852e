package io.capstan.client.shell.data;

import io.capstan.client.Row;
import io.capstan.client.shell.Terminal;
import io.capstan.client.shell.output.Bytes;
import io.capstan.util.JsonWriter;

/** A printer for rows that warns once if some do not fit line-based output. Not thread-safe. */
final class RowPrinter {
  private final Terminal terminal;
  private final boolean json;
  private final boolean keys;
  private final boolean values;
  private boolean hasUnprintable;

  RowPrinter(Terminal terminal, boolean json, boolean keysOnly, boolean valuesOnly) {
    this.terminal = terminal;
    this.json = json;
    this.keys = !valuesOnly;
    this.values = !keysOnly;
  }

  void print(Row row) {
    if (json) {
      printJson(row);
      return;
    }
    if (keys) {
      write(row.key());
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

  private void printJson(Row row) {
    JsonWriter.print(
        terminal.out(),
        fields -> {
          if (keys) {
            fields.bytes("key", row.key());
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
