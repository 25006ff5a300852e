package io.capstan.client.shell.bulk.mapping;

import io.capstan.client.shell.CommandFailed;
import io.capstan.client.shell.bulk.input.Dialect;
import io.capstan.client.shell.bulk.input.Format;
import io.capstan.client.shell.bulk.input.TextRecord;
import io.capstan.client.shell.bulk.mapping.Columns.By;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The settings that map the records of a file to rows.
 *
 * @param header whether the first record names the columns
 */
public record LoadPlan(Format format, Dialect dialect, boolean header, Columns columns) {
  public LoadPlan {
    if (format == Format.LINES) {
      throw CommandFailed.usage("lines without keys cannot be loaded", "load csv, tsv or jsonl");
    }
    if (header && !format.isDelimited()) {
      throw CommandFailed.usage("jsonl has no header", "name the members with --key and --value");
    }
    if (columns.by() == By.NUMBER && !format.isDelimited()) {
      throw CommandFailed.usage("jsonl members have no numbers", "omit --columns-by number");
    }
    if (columns.by() == By.NAME && format.isDelimited() && !header) {
      throw CommandFailed.usage(
          "columns have names only with --header", "add it, or omit --columns-by name");
    }
    if (format.isDelimited() && (!header || columns.by() == By.NUMBER)) {
      columns.selected().forEach(column -> requireNumber(column, header));
    }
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
      return new JsonRows(columns.key(), value);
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
        columns.index(columns.key(), names),
        value == null ? ColumnRows.LINE : columns.index(value, names),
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
    return new LoadPlan(format, other, header, columns);
  }

  /** Returns the plan as one line of options, which checkpoints store and compare. */
  public String text() {
    return "--format "
        + format
        + (format.isDelimited() ? dialectText() : "")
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
