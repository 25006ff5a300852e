package io.capstan.client.shell.bulk;

import io.capstan.client.Row;
import io.capstan.client.shell.CommandFailed;
import io.capstan.client.shell.output.Bytes;
import io.capstan.client.shell.output.Json;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;

/** A serializer for exported rows, in a form that {@code kv load} can read. */
interface RowWriter {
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
      case CSV, TSV -> new Delimited(dialect);
      case JSONL -> new JsonLines(false);
      case LINES -> new Values();
    };
  }

  /** A writer for CSV and TSV: the key, the delimiter, and the value. */
  final class Delimited implements RowWriter {
    private static final String BOM = "\ufeff";

    private final Dialect dialect;
    private long expiring;
    private boolean binary;
    private boolean wroteRow;

    Delimited(Dialect dialect) {
      this.dialect = dialect;
    }

    @Override
    public String warning() {
      String warning =
          expiring == 0
              ? ""
              : expiring
                  + " rows have an expiry time, which this format omits: --format jsonl keeps it";
      return !binary
          ? warning
          : warning
              + (warning.isEmpty() ? "" : "; ")
              + "some rows are not text: load them with --encoding bytes, or use --format jsonl";
    }

    @Override
    public void write(Row row, OutputStream out) throws IOException {
      expiring += row.expiresAt().isPresent() ? 1 : 0;
      binary = binary || !isText(row.key()) || !isText(row.value());
      boolean marked =
          dialect.hasQuote()
              && (beginsWith(row.key(), BOM) || (!wroteRow && FileKind.isAny(row.key())));
      out.write(field(row, row.key(), marked || (!wroteRow && resemblesFileHeader(row))));
      wroteRow = true;
      out.write(dialect.delimiter());
      out.write(field(row, row.value(), false));
      out.write('\n');
    }

    private byte[] field(Row row, byte[] bytes, boolean needsQuotes) {
      if (!needsQuotes && isPlain(bytes)) {
        return bytes;
      }
      if (!dialect.hasQuote()) {
        throw CommandFailed.usage(
            "the row with the key "
                + Bytes.printed(row.key())
                + " cannot be written without quotes",
            "give a quote, such as --quote '\"', or use --format jsonl");
      }
      var quoted = new ByteArrayOutputStream(bytes.length + 16);
      quoted.write(dialect.quote());
      for (byte next : bytes) {
        quoted.write(next);
        if ((next & 0xff) == dialect.quote()) {
          quoted.write(next);
        }
      }
      quoted.write(dialect.quote());
      return quoted.toByteArray();
    }

    /**
     * Returns true if the row, unquoted at the start of a file, could be mistaken for a byte-order
     * mark, a gzip header or a {@code sep=} line.
     */
    private static boolean resemblesFileHeader(Row row) {
      return beginsWith(row.key(), BOM)
          || beginsWith(row.key(), "\037")
          || (beginsWith(row.key(), "sep=") && row.value().length == 0);
    }

    private static boolean isText(byte[] bytes) {
      return Bytes.utf8(bytes).filter(text -> text.indexOf('\0') < 0).isPresent();
    }

    private static boolean beginsWith(byte[] bytes, String text) {
      byte[] start = text.getBytes(StandardCharsets.UTF_8);
      return bytes.length >= start.length
          && Arrays.equals(bytes, 0, start.length, start, 0, start.length);
    }

    private boolean isPlain(byte[] bytes) {
      for (byte next : bytes) {
        int c = next & 0xff;
        if (c == dialect.delimiter() || c == dialect.quote() || c == '\n' || c == '\r') {
          return false;
        }
      }
      return true;
    }
  }

  /** A writer of one JSON object per row: key, value, any expiry, and optionally the version. */
  record JsonLines(boolean versions) implements RowWriter {
    @Override
    public void write(Row row, OutputStream out) throws IOException {
      String object =
          Json.text(
              json -> {
                Json.bytesField(json, KEY, row.key());
                Json.bytesField(json, VALUE, row.value());
                if (row.expiresAt().isPresent()) {
                  json.writeStringField(JsonRows.EXPIRY, row.expiresAt().get().toString());
                }
                if (versions) {
                  json.writeStringField(VERSION, Bytes.hex(row.version()));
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
