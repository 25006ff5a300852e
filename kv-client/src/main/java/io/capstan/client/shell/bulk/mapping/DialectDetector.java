package io.capstan.client.shell.bulk.mapping;

import io.capstan.client.shell.CommandFailed;
import io.capstan.client.shell.bulk.input.ByteWindow;
import io.capstan.client.shell.bulk.input.Dialect;
import io.capstan.client.shell.bulk.input.Position;
import io.capstan.client.shell.bulk.input.Preamble;
import io.capstan.client.shell.bulk.input.RecordReader;
import io.capstan.client.shell.bulk.input.TextRecord;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Dialect detection for when none was specified and the default does not find the requested columns
 * in the header. In many locales spreadsheets save CSV with semicolons or tabs, and some programs
 * put a space after each comma or use quotes in TSV.
 */
public final class DialectDetector {
  private static final List<Integer> DELIMITERS =
      List.of((int) ',', (int) ';', (int) '\t', (int) '|');

  private static final int ROWS_MAX = 20;

  private static final int LINES_ABOVE_MAX = 20;

  private DialectDetector() {}

  /**
   * Returns the plan with the detected dialect, or unchanged if none matches. Throws a usage error
   * that suggests {@code --skip} if the header is found on a later line.
   */
  public static LoadPlan fitting(FileChannel file, Position rows, LoadPlan plan)
      throws IOException {
    if (!plan.header()) {
      return plan;
    }
    Optional<LoadPlan> fitting = at(file, rows, plan);
    for (int above = 1; fitting.isEmpty() && above <= LINES_ABOVE_MAX; above++) {
      Position later = Preamble.read(file, rows, above).rows();
      if (at(file, later, plan).isPresent()) {
        throw CommandFailed.usage(
            "line %d is not the header: the columns are named in line %d"
                .formatted(rows.line(), later.line()),
            "give --skip " + (later.line() - 1));
      }
    }
    return fitting.orElse(plan);
  }

  private static Optional<LoadPlan> at(FileChannel file, Position rows, LoadPlan plan)
      throws IOException {
    for (Dialect dialect : candidates(plan, new ByteWindow(file, rows.offset()).at(0))) {
      TextRecord first = first(file, rows, dialect);
      if (first == null) {
        continue;
      }
      Header header = Header.of(first);
      if (plan.suits(header)) {
        boolean spaces =
            spaced(first) && plan.needsTrimming(header) && rowsAreSpaced(file, first, dialect);
        return Optional.of(plan.with(spaces ? dialect.withSpaces() : dialect));
      }
    }
    return Optional.empty();
  }

  /**
   * Returns the dialects to try. Space delimiters and single quotes are tried only if the header
   * starts with the corresponding quote character.
   */
  private static List<Dialect> candidates(LoadPlan plan, int firstByte) {
    List<Dialect> candidates = new ArrayList<>();
    candidates.add(plan.dialect());
    DELIMITERS.forEach(delimiter -> candidates.add(new Dialect(delimiter, '"')));
    if (firstByte == '"') {
      candidates.add(new Dialect(' ', '"'));
    }
    if (firstByte == '\'') {
      DELIMITERS.forEach(delimiter -> candidates.add(new Dialect(delimiter, '\'')));
    }
    return candidates;
  }

  private static @Nullable TextRecord first(FileChannel file, Position rows, Dialect dialect)
      throws IOException {
    TextRecord first =
        new RecordReader(new ByteWindow(file, rows.offset()), dialect, rows.line()).next();
    return first == null || !first.problem().isEmpty() ? null : first;
  }

  /** Returns true if the first data rows also have a space after each delimiter. */
  private static boolean rowsAreSpaced(FileChannel file, TextRecord header, Dialect dialect)
      throws IOException {
    var reader =
        new RecordReader(
            new ByteWindow(file, header.next().offset()), dialect, header.next().line());
    for (int i = 0; i < ROWS_MAX; i++) {
      TextRecord row = reader.next();
      if (row == null) {
        return true;
      }
      boolean quoted = new String(row.text(), StandardCharsets.UTF_8).indexOf('"') >= 0;
      if (row.fields().size() > 1 && !quoted && !spaced(row)) {
        return false;
      }
    }
    return true;
  }

  /** Returns true if the record has delimiters and a space starts each nonempty field after one. */
  private static boolean spaced(TextRecord record) {
    return record.fields().size() > 1
        && record.fields().stream().skip(1).allMatch(field -> field.length == 0 || field[0] == ' ');
  }
}
