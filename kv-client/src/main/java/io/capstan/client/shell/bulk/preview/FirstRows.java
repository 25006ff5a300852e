package io.capstan.client.shell.bulk.preview;

import io.capstan.client.shell.bulk.input.TextRecord;
import io.capstan.client.shell.bulk.mapping.Columns;
import io.capstan.client.shell.bulk.mapping.Header;
import io.capstan.client.shell.bulk.mapping.JsonRows;
import io.capstan.client.shell.bulk.mapping.LoadPlan;
import io.capstan.client.shell.bulk.mapping.LoadedLine.RowToPut;
import io.capstan.client.shell.bulk.mapping.RowMaker;
import io.capstan.client.shell.output.Bytes;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Heuristic checks on the first rows of a loadable file. The warnings suggest options that may be
 * missing.
 *
 * @param records the sampled records, excluding the header; not empty
 * @param header the header record, or null if there is none
 */
record FirstRows(LoadPlan plan, List<TextRecord> records, @Nullable TextRecord header) {
  private static final String DELIMITERS = ",;\t|";

  /**
   * Matches the backslash escapes that PostgreSQL and MySQL use for special characters and NULL.
   */
  private static final Pattern ESCAPE = Pattern.compile("(^|\t)\\\\N(\t|$)|\\\\[tn\\\\]");

  private static final Pattern WINDOWS_PATH = Pattern.compile("[A-Za-z]:\\\\\\w");

  List<String> warnings(RowMaker maker) {
    List<String> warnings = new ArrayList<>();
    if (plan.format().isDelimited()) {
      Stream.of(otherDelimiter(), otherQuote(), escapes())
          .flatMap(Optional::stream)
          .forEach(warnings::add);
    }
    ambiguousColumns().forEach(warnings::add);
    repeatedKey(maker).ifPresent(warnings::add);
    return warnings;
  }

  private Stream<String> ambiguousColumns() {
    if (plan.format().isDelimited()) {
      return header == null ? Stream.empty() : plan.columns().ambiguities(Header.of(header));
    }
    var withLineMember = new JsonRows(plan.columns().keys().get(0), Columns.LINE);
    return records.stream().map(withLineMember::rowOf).anyMatch(RowToPut.class::isInstance)
        ? plan.columns().lineAmbiguity("member")
        : Stream.empty();
  }

  /**
   * Warns if another delimiter occurs in every line. This also applies when commas split the lines,
   * because they may be decimal commas.
   */
  private Optional<String> otherDelimiter() {
    int delimiter = plan.dialect().delimiter();
    boolean undivided = all(record -> record.fields().size() <= 1);
    boolean ambiguous = delimiter == ',' && records.size() > 1;
    return DELIMITERS
        .chars()
        .filter(other -> other != delimiter && (undivided || ambiguous))
        .filter(other -> header == null || (header.fields().size() == 1 && has(header, other)))
        .filter(other -> all(record -> has(record, other)))
        .mapToObj(Preview::named)
        .findFirst()
        .map(other ->
            undivided
                ? "no line contains the delimiter %s, but every line contains %s: give --delimiter %s"
                    .formatted(Preview.named(delimiter), other, other)
                : "every line also contains %s: if it separates the columns, give --delimiter %s"
                    .formatted(other, other));
  }

  private Optional<String> otherQuote() {
    boolean doubleQuoted =
        !plan.dialect().hasQuote() && records.stream().anyMatch(r -> isQuotedWith(r, '"'));
    boolean single = plan.dialect().quote() != '\'' && all(record -> isQuotedWith(record, '\''));
    if (!doubleQuoted && !single) {
      return Optional.empty();
    }
    return Optional.of(
        "fields begin with a quote; if they are quoted fields, give --quote "
            + (doubleQuoted ? "'\"'" : "\"'\""));
  }

  private Optional<String> escapes() {
    return plan.dialect().hasQuote()
        ? Optional.empty()
        : records.stream()
            .map(record -> new String(record.text(), StandardCharsets.ISO_8859_1))
            .filter(text -> !WINDOWS_PATH.matcher(text).find())
            .map(ESCAPE::matcher)
            .filter(Matcher::find)
            .findFirst()
            .map(found -> found.group().strip())
            .map(escape ->
                escape + " is loaded literally; kv load does not interpret backslash escapes");
  }

  private Optional<String> repeatedKey(RowMaker maker) {
    Set<ByteBuffer> keys = new HashSet<>();
    return records.stream()
        .map(maker::rowOf)
        .filter(RowToPut.class::isInstance)
        .map(row -> ((RowToPut) row).key())
        .filter(key -> !keys.add(ByteBuffer.wrap(key)))
        .findFirst()
        .map(key ->
            "several "
                + plan.format().recordNoun()
                + "s have the key "
                + Bytes.visible(key)
                + ": the last "
                + plan.format().recordNoun()
                + " of each key wins");
  }

  private boolean all(Predicate<TextRecord> condition) {
    return records.stream().allMatch(condition);
  }

  /** Returns true if a field starts with the quote and the same or a later field ends with it. */
  private static boolean isQuotedWith(TextRecord record, char quote) {
    boolean opened = false;
    for (byte[] field : record.fields()) {
      opened |= field.length > 1 && field[0] == quote;
      if (opened && field.length > 1 && field[field.length - 1] == quote) {
        return true;
      }
    }
    return false;
  }

  /** Returns true if the line contains the delimiter and no double quotes that could enclose it. */
  private static boolean has(TextRecord record, int delimiter) {
    String text = new String(record.text(), StandardCharsets.ISO_8859_1);
    return text.indexOf(delimiter) >= 0 && text.indexOf('"') < 0;
  }
}
