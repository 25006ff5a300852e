package io.capstan.client.shell.bulk.preview;

import io.capstan.client.shell.Exit;
import io.capstan.client.shell.Terminal;
import io.capstan.client.shell.bulk.input.Format;
import io.capstan.client.shell.bulk.input.Position;
import io.capstan.client.shell.bulk.input.Records;
import io.capstan.client.shell.bulk.input.TextRecord;
import io.capstan.client.shell.bulk.mapping.LoadPlan;
import io.capstan.client.shell.bulk.mapping.LoadedLine;
import io.capstan.client.shell.bulk.mapping.LoadedLine.Rejected;
import io.capstan.client.shell.bulk.mapping.LoadedLine.RowToPut;
import io.capstan.client.shell.bulk.mapping.RowMaker;
import io.capstan.client.shell.output.Bytes;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;

/** Up to 100 nonempty records from the start of a file, for warnings and {@code --dry-run}. */
public record Preview(LoadPlan plan, List<TextRecord> records) {
  private static final int ROWS = 5;
  private static final int RECORDS = 100;
  private static final int BYTES = 8 << 20;
  private static final int LINE_CHARS = 200;

  public static Preview of(FileChannel file, Position start, LoadPlan plan) throws IOException {
    Records reader = plan.read(file, start);
    long bytes = 0;
    List<TextRecord> records = new ArrayList<>();
    TextRecord next = reader.next();
    while (next != null && records.size() < (bytes < BYTES ? RECORDS : ROWS + 1)) {
      if (!next.isBlank() || (!(plan.header() && records.isEmpty()) && next.text().length > 0)) {
        records.add(next);
        bytes += next.text().length;
      }
      next = reader.next();
    }
    return new Preview(plan, records);
  }

  /** Returns the warnings that the sampled records give rise to. */
  List<String> warnings() {
    if (records.isEmpty()) {
      return List.of(
          plan.format() == Format.JSON ? "the file has no records" : "the file is empty");
    }
    return data().isEmpty()
        ? List.of("there is no row under the header")
        : new FirstRows(plan, data(), named() ? records.get(0) : null).warnings(maker());
  }

  /** Returns the sampled records that are neither the header nor blank. */
  List<TextRecord> data() {
    RowMaker maker = maker();
    return records.stream().skip(named() ? 1 : 0).filter(row -> !maker.isBlank(row)).toList();
  }

  /** Returns the sampled rows that would be written. */
  public List<RowToPut> rows() {
    return data().stream()
        .map(maker()::rowOf)
        .filter(RowToPut.class::isInstance)
        .map(RowToPut.class::cast)
        .toList();
  }

  private boolean named() {
    return plan.header() && !records.isEmpty();
  }

  RowMaker maker() {
    return plan.rows(named() ? records.get(0) : null);
  }

  /** Returns a one-line summary of the detected format and the first row. */
  public String recognised(String encoding) {
    var line = new StringBuilder(plan.format() + ", " + encoding);
    if (plan.format().isDelimited()) {
      line.append(", delimiter ").append(named(plan.dialect().delimiter()));
      line.append(plan.dialect().spaces() ? " with spaces" : "");
      int columns = records.isEmpty() ? 0 : records.get(0).fields().size();
      line.append(", ").append(columns).append(columns == 1 ? " column" : " columns");
    }
    if (named()) {
      line.append(" (")
          .append(
              records.get(0).fields().stream()
                  .map(Bytes::printed)
                  .collect(Collectors.joining(", ")))
          .append(')');
    }
    records.stream()
        .skip(named() ? 1 : 0)
        .findFirst()
        .map(maker()::rowOf)
        .ifPresent(row -> line.append("; the first row: ").append(text(row)));
    return shortened(Bytes.visible(line.toString()));
  }

  private static String shortened(String line) {
    return line.length() <= LINE_CHARS ? line : line.substring(0, LINE_CHARS - 1) + "…";
  }

  /** Prints the first rows as they would be loaded, and returns the exit code for loading them. */
  public Exit print(Terminal terminal) {
    List<LoadedLine> lines = data().stream().limit(ROWS).map(maker()::rowOf).toList();
    lines.forEach(line -> terminal.out().println(text(line)));
    terminal.out().flush();
    return lines.stream().anyMatch(Rejected.class::isInstance) ? Exit.REFUSED : Exit.OK;
  }

  private static String text(LoadedLine line) {
    if (line instanceof RowToPut row) {
      return Bytes.visible(row.key()) + " = " + Bytes.visible(row.value());
    }
    return line.place() + " is rejected: " + ((Rejected) line).reason();
  }

  public static String named(int delimiter) {
    return delimiter == '\t' ? "'\\t'" : "'" + (char) delimiter + "'";
  }
}
