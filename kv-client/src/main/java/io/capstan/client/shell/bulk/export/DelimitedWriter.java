package io.capstan.client.shell.bulk.export;

import io.capstan.client.Row;
import io.capstan.client.shell.CommandFailed;
import io.capstan.client.shell.bulk.input.Dialect;
import io.capstan.client.shell.bulk.input.FileKind;
import io.capstan.client.shell.output.Bytes;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.StringJoiner;

/** A writer for CSV and TSV: the key, the delimiter, and the value. */
final class DelimitedWriter implements RowWriter {
  private static final String BOM = "\ufeff";

  private final Dialect dialect;
  private final boolean escapeFormulas;
  private long expiring;
  private long formulas;
  private String firstFormulaKey = "";
  private boolean binary;
  private boolean wroteRow;

  DelimitedWriter(Dialect dialect, boolean escapeFormulas) {
    this.dialect = dialect;
    this.escapeFormulas = escapeFormulas;
  }

  @Override
  public String warning() {
    var warnings = new StringJoiner("; ");
    if (expiring > 0) {
      warnings.add(
          expiring + " rows have an expiry time, which this format omits: --format jsonl keeps it");
    }
    if (binary) {
      warnings.add(
          "some rows are not text: load them with --encoding bytes, or use --format jsonl");
    }
    if (formulas > 0) {
      warnings.add(formulaWarning());
    }
    return warnings.toString();
  }

  private String formulaWarning() {
    String cells = formulas + (formulas == 1 ? " cell" : " cells");
    return escapeFormulas
        ? "escaped " + cells + " with an apostrophe, which kv load would not remove"
        : "a spreadsheet would run formulas in %s (first key: %s): --escape-formulas prevents that"
            .formatted(cells, firstFormulaKey);
  }

  @Override
  public void write(Row row, OutputStream out) throws IOException {
    expiring += row.expiresAt().isPresent() ? 1 : 0;
    binary = binary || !isText(row.key()) || !isText(row.value());
    boolean marked =
        dialect.hasQuote()
            && (beginsWith(row.key(), BOM) || (!wroteRow && FileKind.isAny(row.key())));
    out.write(field(row, cell(row, row.key()), marked || (!wroteRow && resemblesFileHeader(row))));
    wroteRow = true;
    out.write(dialect.delimiter());
    out.write(field(row, cell(row, row.value()), false));
    out.write('\n');
  }

  private byte[] cell(Row row, byte[] bytes) {
    if (!Formulas.isFormula(bytes)) {
      return bytes;
    }
    if (formulas++ == 0) {
      firstFormulaKey = Bytes.visible(row.key());
    }
    return escapeFormulas ? Formulas.escape(bytes) : bytes;
  }

  private byte[] field(Row row, byte[] bytes, boolean needsQuotes) {
    if (!needsQuotes && isPlain(bytes)) {
      return bytes;
    }
    if (!dialect.hasQuote()) {
      throw CommandFailed.usage(
          "the row with the key " + Bytes.printed(row.key()) + " cannot be written without quotes",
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
