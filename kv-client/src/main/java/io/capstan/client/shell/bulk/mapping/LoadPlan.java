package io.capstan.client.shell.bulk.mapping;

import io.capstan.client.shell.CommandFailed;
import io.capstan.client.shell.bulk.input.ByteWindow;
import io.capstan.client.shell.bulk.input.Dialect;
import io.capstan.client.shell.bulk.input.Format;
import io.capstan.client.shell.bulk.input.JsonRecordReader;
import io.capstan.client.shell.bulk.input.Position;
import io.capstan.client.shell.bulk.input.RecordReader;
import io.capstan.client.shell.bulk.input.Records;
import io.capstan.client.shell.bulk.input.TextRecord;
import io.capstan.client.shell.bulk.mapping.Columns.By;
import io.capstan.client.shell.bulk.mapping.RowAssembly.Component;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The settings that map the records of a file to rows.
 *
 * @param header whether the first record names the columns
 * @param records the path of the records in each JSON document, or null for the top level
 * @param origin the store that {@code --from} names, if any
 */
public record LoadPlan(
    Format format,
    Dialect dialect,
    boolean header,
    Columns columns,
    @Nullable String records,
    @Nullable Origin origin) {
  public LoadPlan {
    if (format == Format.LINES) {
      throw CommandFailed.usage(
          "lines without keys cannot be loaded", "load csv, tsv, json or jsonl");
    }
    if (header && !format.isDelimited()) {
      throw CommandFailed.usage(
          format + " has no header", "name the members with --key and --value");
    }
    if (columns.by() == By.NUMBER && !format.isDelimited()) {
      throw CommandFailed.usage(format + " members have no numbers", "omit --columns-by number");
    }
    if (columns.valueColumn() == null && columns.assembly().base64().contains(Component.VALUE)) {
      throw CommandFailed.usage("--base64 value needs a field to decode", "name it with --value");
    }
    if (columns.by() == By.NAME && format.isDelimited() && !header) {
      throw CommandFailed.usage(
          "columns have names only with --header", "add it, or omit --columns-by name");
    }
    if (format.isDelimited() && (!header || columns.by() == By.NUMBER)) {
      columns.selected().forEach(column -> requireNumber(column, header));
    }
  }

  /** Opens a reader at the first record or the header. */
  public Records read(FileChannel file, Position start) throws IOException {
    return read(file, start, start);
  }

  /** Opens a reader at {@code from}, which is {@code start} or the end of a record. */
  public Records read(FileChannel file, Position start, Position from) throws IOException {
    if (format != Format.JSON) {
      return new RecordReader(new ByteWindow(file, from.offset()), dialect, from.line());
    }
    // A position does not say which arrays and objects are open, so the parser starts over.
    Records reader = new JsonRecordReader(file, start, records);
    long offset = start.offset();
    while (offset < from.offset()) {
      TextRecord passed = reader.next();
      offset = passed == null ? from.offset() : passed.next().offset();
    }
    return reader;
  }

  private static void requireNumber(String column, boolean header) {
    if (!Header.isNumber(column)) {
      throw CommandFailed.usage(
          "'" + column + "' is not the number of a column, the first of which is 0",
          header
              ? "with --columns-by number, give --key and --value as numbers"
              : "columns have names only with --header");
    }
  }

  /** Creates the converter for the records after the header, which is null if there is none. */
  public RowMaker rows(@Nullable TextRecord header) {
    String value = columns.valueColumn();
    if (!format.isDelimited()) {
      return new JsonRows(columns, origin);
    }
    if (this.header && header == null) {
      throw CommandFailed.usage(
          "the file is empty: it has no header", "check whether the program that wrote it failed");
    }
    if (header != null && !header.problem().isEmpty()) {
      throw CommandFailed.usage(
          "the header in line " + header.line() + " cannot be read: " + header.problem(),
          "check the line; --delimiter and --quote control how it is split, and --skip N skips"
              + " lines");
    }
    Header names = header == null ? new Header(List.of(), List.of()) : Header.of(header);
    return new ColumnRows(
        columns.keys().stream().map(key -> columns.index(key, names)).toList(),
        value == null ? ColumnRows.LINE : columns.index(value, names),
        columns.assembly(),
        header,
        dialect.hasQuote());
  }

  /** Returns true if the header contains all columns that are specified by name. */
  boolean suits(Header names) {
    return columns.named().allMatch(names::has);
  }

  /** Returns true if a named column matches the header only after whitespace is trimmed. */
  boolean needsTrimming(Header names) {
    return columns.named().anyMatch(column -> !names.hasRawName(column));
  }

  public LoadPlan with(Dialect other) {
    return new LoadPlan(format, other, header, columns, records, origin);
  }

  /** Returns the plan as one line of options, which checkpoints store and compare. */
  public String text() {
    return "--format "
        + format
        + (format.isDelimited() ? dialectText() : "")
        + (origin == null ? "" : " --from " + origin)
        + (records == null ? "" : " --records " + records)
        + " "
        + columns.text();
  }

  private String dialectText() {
    return " --delimiter "
        + (dialect.delimiter() == '\t' ? "\\t" : Character.toString(dialect.delimiter()))
        + " --quote "
        + (dialect.hasQuote() ? Character.toString(dialect.quote()) : "none")
        + (header ? " --header" : "");
  }
}
