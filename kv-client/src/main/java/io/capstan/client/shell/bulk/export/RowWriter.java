package io.capstan.client.shell.bulk.export;

import io.capstan.client.Row;
import io.capstan.client.shell.bulk.input.Dialect;
import io.capstan.client.shell.bulk.input.Format;
import io.capstan.client.shell.bulk.mapping.JsonRows;
import io.capstan.client.shell.output.Bytes;
import io.capstan.util.JsonWriter;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;

/** A serializer for exported rows, in a form that {@code kv load} can read. */
public interface RowWriter {
  /** Member names in the JSON Lines format. */
  String KEY = "key";

  String VALUE = "value";
  String VERSION = "capstan_version";

  void write(Row row, OutputStream out) throws IOException;

  /** Returns a warning to print after the last row, or an empty string. */
  default String warning() {
    return "";
  }

  static RowWriter of(Format format, Dialect dialect) {
    return switch (format) {
      case CSV, TSV -> new DelimitedWriter(dialect, /* escapeFormulas= */ false);
      case JSONL -> new JsonLines(false);
      case JSON -> throw new IllegalArgumentException("json is only an input format");
      case LINES -> new Values();
    };
  }

  /** A writer of one JSON object per row: key, value, any expiry, and optionally the version. */
  record JsonLines(boolean versions) implements RowWriter {
    @Override
    public void write(Row row, OutputStream out) throws IOException {
      String object =
          JsonWriter.text(json -> {
            json.bytes(KEY, row.key()).bytes(VALUE, row.value());
            if (row.expiresAt().isPresent()) {
              json.field(JsonRows.EXPIRY, row.expiresAt().get().toString());
            }
            if (versions) {
              json.field(VERSION, Bytes.hex(row.version()));
            }
          });
      out.write(object.getBytes(StandardCharsets.UTF_8));
      out.write('\n');
    }
  }

  /** A writer of values only, one per line. */
  final class Values implements RowWriter {
    private boolean hasLineEnds;

    @Override
    public void write(Row row, OutputStream out) throws IOException {
      byte[] value = row.value();
      hasLineEnds |= holdsLineEnd(value);
      out.write(value);
      out.write('\n');
    }

    private static boolean holdsLineEnd(byte[] value) {
      for (byte next : value) {
        if (next == '\n') {
          return true;
        }
      }
      return value.length > 0 && value[value.length - 1] == '\r';
    }

    @Override
    public String warning() {
      return hasLineEnds
          ? "some values contain newlines, so lines do not correspond to values"
          : "";
    }
  }
}
