package io.capstan.client.shell.bulk;

import io.capstan.client.shell.CommandFailed;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The settings that map the records of a file to rows.
 *
 * @param header whether the first record names the columns
 * @param key the index or name of the key column
 * @param value the index or name of the value column, or {@value #LINE}
 */
record LoadPlan(Format format, Dialect dialect, boolean header, String key, String value) {
  /** The pseudo-column that selects the whole line. */
  static final String LINE = "line";

  LoadPlan {
    if (format == Format.LINES) {
      throw CommandFailed.usage("lines without keys cannot be loaded", "load csv, tsv or jsonl");
    }
    if (header && !format.isDelimited()) {
      throw CommandFailed.usage("jsonl has no header", "name the members with --key and --value");
    }
    if (format.isDelimited() && !header) {
      requireNumber(key);
      if (!value.equals(LINE)) {
        requireNumber(value);
      }
    }
  }

  /** Returns the plan for reading a file written by {@code kv export}. */
  static LoadPlan ofExport(Format format, Dialect dialect) {
    return format == Format.JSONL
        ? new LoadPlan(format, dialect, false, RowWriter.KEY, RowWriter.VALUE)
        : new LoadPlan(format, dialect, false, "0", "1");
  }

  private static void requireNumber(String column) {
    if (!Header.isNumber(column)) {
      throw CommandFailed.usage(
          "'" + column + "' is not the number of a column, the first of which is 0",
          "columns have names only with --header");
    }
  }

  /** Creates the converter for the records after the header, which is null if there is none. */
  RowMaker rows(@Nullable TextRecord header) {
    boolean wholeLine = value.equals(LINE);
    if (!format.isDelimited()) {
      return new JsonRows(key, wholeLine ? null : value);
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
        names.column(key),
        wholeLine ? ColumnRows.LINE : names.column(value),
        header,
        dialect.hasQuote());
  }

  /** Returns true if the header contains all columns that are specified by name. */
  boolean suits(Header names) {
    return named().allMatch(names::has);
  }

  /** Returns true if a named column matches the header only after whitespace is trimmed. */
  boolean needsTrimming(Header names) {
    return named().anyMatch(column -> !names.hasRawName(column));
  }

  private Stream<String> named() {
    return Stream.of(key, value).filter(column -> !column.equals(LINE) && !Header.isNumber(column));
  }

  LoadPlan with(Dialect other) {
    return new LoadPlan(format, other, header, key, value);
  }

  /** Returns the plan as one line of options, which checkpoints store and compare. */
  String text() {
    return "--format "
        + format
        + (format.isDelimited() ? dialectText() : "")
        + " --key "
        + key
        + " --value "
        + value;
  }

  private String dialectText() {
    return " --delimiter "
        + (dialect.delimiter() == '\t' ? "\\t" : Character.toString(dialect.delimiter()))
        + " --quote "
        + (dialect.hasQuote() ? Character.toString(dialect.quote()) : "none")
        + (header ? " --header" : "");
  }
}
