package io.capstan.client.shell.bulk.mapping;

import io.capstan.client.shell.bulk.input.TextRecord;
import io.capstan.client.shell.bulk.mapping.RowAssembly.Component;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * A converter from delimited (CSV or TSV) records to rows.
 *
 * @param keys the zero-based indexes of the key columns
 * @param value the zero-based index of the value column, or {@link #LINE}
 * @param header the header record, or null if there is none
 * @param quoted whether the dialect supports quoting, so that quoted fields are never split
 */
record ColumnRows(
    List<Integer> keys,
    int value,
    RowAssembly assembly,
    @Nullable TextRecord header,
    boolean quoted)
    implements RowMaker {
  /** The column index that selects the whole line as the value. */
  static final int LINE = -1;

  /**
   * Returns true if the record is blank. A whitespace-only key counts as content if the record has
   * other columns or the file has a single column.
   */
  @Override
  public boolean isBlank(TextRecord record) {
    int columns = record.fields().size();
    int key = keys.get(0);
    boolean single = key == 0 && value <= 0 && headerColumns() <= 1;
    boolean hasKey =
        columns > 1
            ? key < columns && record.fields().get(key).length > 0
            : single && !TextRecord.isFill(record.text());
    return record.isBlank() && !hasKey;
  }

  private int headerColumns() {
    return header == null ? 0 : header.fields().size();
  }

  @Override
  public LoadedLine rowOf(TextRecord record) {
    if (!record.problem().isEmpty()) {
      return LoadedLine.rejected(record, record.problem());
    }
    String reason = rejectionReason(record);
    if (!reason.isEmpty()) {
      return LoadedLine.rejected(record, reason);
    }
    byte[] valueBytes = value == LINE ? record.text() : record.fields().get(value);
    List<byte[]> components = new ArrayList<>(keys.size());
    for (int key : keys) {
      components.add(record.fields().get(key));
    }
    try {
      return LoadedLine.of(
          record,
          assembly.key(components),
          assembly.decode(Component.VALUE, valueBytes),
          Optional.empty());
    } catch (InvalidRecordException e) {
      return e.reject(record);
    }
  }

  /** Returns the reason to reject the record, or an empty string if it is valid. */
  private String rejectionReason(TextRecord record) {
    List<byte[]> fields = record.fields();
    int columns = fields.size();
    int expectedColumns = headerColumns();
    String mismatch =
        columns + (columns == 1 ? " field" : " fields") + " but the header has " + expectedColumns;
    if (header != null && Arrays.equals(record.text(), header.text())) {
      return "repeated header, as in concatenated files";
    }
    if (header != null && record.line() == header.line() + 1 && isSeparatorLine(record)) {
      return "a separator line under the header";
    }
    if (expectedColumns > 0 && columns > expectedColumns) {
      return mismatch + "; quote fields that contain the delimiter, and name every column";
    }
    if (expectedColumns > 1 && columns == 1) {
      return mismatch;
    }
    int key = Collections.max(keys);
    if (Math.max(key, value) >= columns) {
      return "no column " + (key >= columns ? key : value) + ": there are 0 to " + (columns - 1);
    }
    if (!quoted
        && columns < expectedColumns
        && fields.stream().anyMatch(ColumnRows::hasOpenQuote)) {
      return mismatch + ", split inside a quoted field; give --quote '\"'";
    }
    return quoted && record.hasMark()
        ? "a byte-order mark in the middle, as in concatenated files: remove it, or quote the key"
        : "";
  }

  /** Returns true if the record is a separator line, which some programs print under the header. */
  private static boolean isSeparatorLine(TextRecord record) {
    String text = new String(record.text(), StandardCharsets.ISO_8859_1);
    return text.matches("[-=:+| ,;\\t]*(--|==)[-=:+| ,;\\t]*");
  }

  /** Returns true if the field has a quote at exactly one of its ends. */
  private static boolean hasOpenQuote(byte[] field) {
    int last = field.length - 1;
    return last >= 0 && (field[0] == '"') != (field[last] == '"' && last > 0);
  }
}
