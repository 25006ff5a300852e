package io.capstan.client.shell.bulk.preview;

import io.capstan.client.shell.bulk.input.Position;
import io.capstan.client.shell.bulk.input.Records;
import io.capstan.client.shell.bulk.input.TextRecord;
import io.capstan.client.shell.bulk.mapping.LoadedLine.RowToPut;
import io.capstan.client.shell.output.Bytes;
import java.io.IOException;
import java.math.BigDecimal;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Detection of a spreadsheet's final line of totals. A row may well be named Total, so the line
 * must also differ from those above it, or hold their sum. Not thread-safe.
 */
final class TotalLine {
  private static final Pattern LABEL =
      Pattern.compile("(?i)\\b((grand )?totals?|sum|summe|gesamt)\\b:?");
  private static final Pattern NUMBER = Pattern.compile("-?\\d{1,30}(\\.\\d{1,30})?");
  private static final Pattern WORD = Pattern.compile("\\p{L}");
  private static final int TAIL_BYTES = 4096;
  private static final int COLUMNS_MAX = 1000;

  private final List<Column> columns = new ArrayList<>();
  private long rows;

  private TotalLine() {}

  /** The statistics of a column above the last line. */
  private static final class Column {
    private BigDecimal sum = BigDecimal.ZERO;
    private boolean filled = true;
    private boolean numbered = true;

    void add(String cell) {
      filled &= !cell.isEmpty();
      numbered &= cell.chars().anyMatch(Character::isDigit);
      sum = NUMBER.matcher(cell).matches() ? sum.add(new BigDecimal(cell)) : sum;
    }

    boolean suggestsTotal(String cell) {
      return NUMBER.matcher(cell).matches()
          ? sum.signum() != 0 && sum.compareTo(new BigDecimal(cell)) == 0
          : cell.isEmpty() ? filled : numbered && LABEL.matcher(cell).matches();
    }
  }

  /** Returns the warning, if any. Reads the whole file only if its last line contains a label. */
  static Optional<String> warning(FileChannel file, Position start, Preview preview)
      throws IOException {
    if (!LABEL.matcher(lastLine(file)).find()) {
      return Optional.empty();
    }
    var above = new TotalLine();
    TextRecord last =
        above.addAllButLast(preview.plan().read(file, start), preview.plan().header());
    return last != null
            && above.isTotal(cells(last))
            && preview.maker().rowOf(last) instanceof RowToPut row
        ? Optional.of(
            row.place()
                + " looks like a line of totals, and is loaded with the key "
                + Bytes.visible(row.key())
                + "; remove it if it is not data")
        : Optional.empty();
  }

  private static String lastLine(FileChannel file) throws IOException {
    ByteBuffer tail = ByteBuffer.allocate(TAIL_BYTES);
    file.read(tail, Math.max(0, file.size() - TAIL_BYTES));
    return StandardCharsets.UTF_8
        .decode(tail.flip())
        .toString()
        .lines()
        .filter(WORD.asPredicate())
        .reduce("", (earlier, later) -> later);
  }

  private @Nullable TextRecord addAllButLast(Records records, boolean header) throws IOException {
    if (header) {
      records.next();
    }
    TextRecord last = null;
    for (TextRecord next = records.next(); next != null; next = records.next()) {
      if (!next.isBlank()) {
        if (last != null) {
          add(cells(last));
        }
        last = next;
      }
    }
    return last;
  }

  private void add(List<String> cells) {
    rows++;
    for (int i = 0; i < cells.size(); i++) {
      if (i == columns.size()) {
        columns.add(new Column());
      }
      columns.get(i).add(cells.get(i));
    }
  }

  private boolean isTotal(List<String> cells) {
    List<String> words = cells.stream().filter(WORD.asPredicate()).toList();
    return rows > 1
        && words.size() == 1
        && LABEL.matcher(words.get(0)).matches()
        && IntStream.range(0, Math.min(cells.size(), columns.size()))
            .anyMatch(i -> columns.get(i).suggestsTotal(cells.get(i)));
  }

  private static List<String> cells(TextRecord record) {
    return record.fields().stream()
        .limit(COLUMNS_MAX)
        .map(field -> new String(field, StandardCharsets.UTF_8).strip())
        .toList();
  }
}
