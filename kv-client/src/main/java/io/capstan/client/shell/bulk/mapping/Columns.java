package io.capstan.client.shell.bulk.mapping;

import io.capstan.client.shell.CommandFailed;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The columns, or JSON members, that {@code --key} and {@code --value} select.
 *
 * @param keys the components of the key
 * @param value null if the option is absent, which selects the whole line
 */
public record Columns(List<String> keys, @Nullable String value, By by, RowAssembly assembly) {
  /** The value that selects the whole line, unless columns are selected by name. */
  public static final String LINE = "line";

  /** The interpretation of the two options. */
  public enum By {
    /** A name if the header has it, and otherwise a number. */
    AUTO,
    NAME,
    NUMBER
  }

  public Columns(String key, @Nullable String value, By by) {
    this(List.of(key), value, by, RowAssembly.PLAIN);
  }

  /** Returns the value's column, or null for the whole line. */
  public @Nullable String valueColumn() {
    return by != By.NAME && LINE.equals(value) ? null : value;
  }

  Stream<String> selected() {
    return Stream.concat(keys.stream(), Stream.ofNullable(valueColumn()));
  }

  /** Returns the columns that can only be names, which the header must therefore contain. */
  public Stream<String> named() {
    return selected().filter(column -> by == By.NAME || !Header.isNumber(column));
  }

  /** Returns the zero-based index of a selected column. */
  int index(String column, Header header) {
    if (by == By.NAME && !header.has(column)) {
      throw CommandFailed.usage(
          "the header has no column '" + column + "'; it has " + header.names(),
          "give one of these, or omit --columns-by name");
    }
    return by == By.NUMBER ? Integer.parseInt(column) : header.column(column);
  }

  /** Returns a warning for each option that has two meanings under this header. */
  public Stream<String> ambiguities(Header header) {
    if (by != By.AUTO) {
      return Stream.empty();
    }
    Stream<String> numbers =
        selected()
            .distinct()
            .filter(column ->
                Header.isNumber(column) && Integer.parseInt(column) < header.names().size())
            .filter(column -> header.column(column) != Integer.parseInt(column))
            .map(column ->
                ("%1$s selects the column named %1$s, not column number %1$s;"
                        + " for the latter, add --columns-by number")
                    .formatted(column));
    return Stream.concat(numbers, header.has(LINE) ? lineAmbiguity("column") : Stream.empty());
  }

  /** Returns the warning, if any, for a file that has a column or member named {@value #LINE}. */
  public Stream<String> lineAmbiguity(String noun) {
    return by == By.AUTO && LINE.equals(value)
        ? Stream.of(
            ("--value line stores the whole line, not the %1$s named line;"
                    + " for the %1$s, add --columns-by name")
                .formatted(noun))
        : Stream.empty();
  }

  /** Returns the selection as options, which checkpoints store and compare. */
  public String text() {
    String key = String.join(" --key ", keys) + assembly.text();
    if (by == By.AUTO) {
      return "--key " + key + " --value " + (value == null ? LINE : value);
    }
    return "--key %s%s --columns-by %s"
        .formatted(
            key, value == null ? "" : " --value " + value, by.name().toLowerCase(Locale.ROOT));
  }
}
