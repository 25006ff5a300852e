package io.capstan.sim;

import io.capstan.client.shell.output.Table;
import io.capstan.sim.Coverage.Cell;
import io.capstan.util.JsonWriter;
import java.io.PrintStream;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Stream;

/** The number of runs that exercised each mechanism under each fault. */
final class CoverageTable {
  private static final double PERCENT = 100;

  private final Map<Cell, Integer> runsByCell = new HashMap<>();
  private int runs;

  void add(Outcome outcome) {
    runs++;
    outcome.cells().forEach(cell -> runsByCell.merge(cell, 1, Integer::sum));
  }

  /** Returns the percentage of runs that covered the cell. */
  double percent(Cell cell) {
    return PERCENT * runsByCell.getOrDefault(cell, 0) / Math.max(1, runs);
  }

  /** Writes one JSON field per fault, with the percentage of each mechanism. */
  void write(JsonWriter json) {
    for (Fault fault : Fault.values()) {
      json.object(
          name(fault),
          row -> {
            for (Mechanism mechanism : Mechanism.values()) {
              row.field(name(mechanism), percent(new Cell(fault, mechanism)));
            }
          });
    }
  }

  private static String name(Enum<?> each) {
    return each.name().toLowerCase(Locale.ROOT);
  }

  void print(PrintStream out) {
    Table table =
        new Table(
            Stream.concat(
                    Stream.of("% of seeds"), Arrays.stream(Fault.values()).map(Fault::toString))
                .toArray(String[]::new));
    for (Mechanism mechanism : Mechanism.values()) {
      Stream<String> percents =
          Arrays.stream(Fault.values())
              .map(
                  fault -> String.format(Locale.ROOT, "%.1f", percent(new Cell(fault, mechanism))));
      table.row(Stream.concat(Stream.of(mechanism.toString()), percents).toArray());
    }
    table.print(out);
  }
}
