package io.capstan.client.shell.bulk.mapping;

import io.capstan.client.shell.CommandFailed;
import io.capstan.client.shell.bulk.input.TextRecord;
import java.nio.charset.StandardCharsets;
import java.text.Normalizer;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Pattern;

/**
 * The column names of a file, in order.
 *
 * @param names the normalized names, without surrounding whitespace
 * @param rawNames the names exactly as they appear in the file
 */
public record Header(List<String> names, List<String> rawNames) {
  private static final Pattern NUMBER = Pattern.compile("\\d{1,6}");

  public Header {
    names = List.copyOf(names);
    rawNames = List.copyOf(rawNames);
  }

  public static Header of(TextRecord record) {
    List<String> names =
        record.fields().stream().map(name -> new String(name, StandardCharsets.UTF_8)).toList();
    return new Header(names.stream().map(Header::normalize).toList(), names);
  }

  /** Normalizes a name to NFC, and removes invisible characters and surrounding whitespace. */
  private static String normalize(String name) {
    return Normalizer.normalize(name, Normalizer.Form.NFC)
        .replaceAll("\\p{Cf}", "")
        .replaceAll("\\p{Zs}", " ")
        .strip();
  }

  /** Returns true if the text is a valid zero-based column index. */
  static boolean isNumber(String column) {
    return NUMBER.matcher(column).matches();
  }

  boolean has(String column) {
    return hasRawName(column) || hasIn(names, normalize(column));
  }

  /** Returns true if an unnormalized column name equals {@code column}, ignoring case. */
  boolean hasRawName(String column) {
    return hasIn(rawNames, column);
  }

  private static boolean hasIn(List<String> names, String column) {
    return names.stream().anyMatch(name -> name.equalsIgnoreCase(column));
  }

  /** Resolves a column name or index. Prefers an exact match to a case-insensitive one. */
  int column(String column) {
    return exactly(column, names)
        .or(() -> exactly(column, rawNames))
        .or(() -> exactly(normalize(column).toLowerCase(Locale.ROOT), lowerCase()))
        .orElseGet(() -> number(column));
  }

  private Optional<Integer> exactly(String column, List<String> among) {
    int first = among.indexOf(column);
    if (first != among.lastIndexOf(column)) {
      throw CommandFailed.usage(
          "the header has two columns '" + column + "'; it has " + names,
          "give the column's number, the first is 0");
    }
    return first < 0 ? Optional.empty() : Optional.of(first);
  }

  private List<String> lowerCase() {
    return names.stream().map(name -> name.toLowerCase(Locale.ROOT)).toList();
  }

  private int number(String column) {
    if (isNumber(column)) {
      return Integer.parseInt(column);
    }
    throw CommandFailed.usage(
        "the header has no column '" + column + "'; it has " + names,
        "give one of these, or a number, the first is 0; lines above the header: --skip N");
  }
}
