package io.capstan.jepsen.demo;

import io.capstan.client.shell.output.Table;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** The table that ends the demo: each request's latency, staleness and outcome in a partition. */
record TradeOffTable(Summary summary) {
  private static final String NOT_MEASURED = "-";

  /** Returns the lines that state the conditions of the measurement and explain the columns. */
  List<String> caption() {
    List<String> lines = new ArrayList<>();
    for (Placement placement : summary.all(Placement.class).toList()) {
      lines.add(
          "The latencies were measured from %s with the leader in %s, a round trip of %s away."
              .formatted(
                  placement.clientRegion(),
                  placement.leaderRegion(),
                  Text.of(placement.delay().multipliedBy(2))));
      if (placement.leaderMoved()) {
        lines.add("The leader changed during the measurement, so the figures mix both positions.");
      }
    }
    lines.add(
        "A writer in the leader's region updates each row that is read, pausing %s between puts."
            .formatted(Text.of(Benchmark.WRITER_PAUSE)));
    lines.add("A get is stale if a newer put was acknowledged before the get was sent.");
    lines.add("A get in carts has level EVENTUAL, and reads a row written at the same quorum.");
    lines.add("The exception is EACH_MAJORITY, which reads the row written at LOCAL_MAJORITY.");
    lines.add(
        "The last two columns show a partition that isolates the leader's region. Each side has a client.");
    lines.add("A moved session has seen a put on the other side, and reads at level SESSION.");
    return lines;
  }

  Table table() {
    var table = new Table("", "MEDIAN", "STALE GETS", "", "ISOLATED", "OTHER TWO");
    table.row("REQUEST", "LATENCY", "OBSERVED", "GUARANTEE", "REGION", "REGIONS");
    for (DemoKeyspace keyspace : DemoKeyspace.values()) {
      table.row(keyspace.heading(), "", "", "", "", "");
      DemoRequest.in(keyspace).forEach(request -> addRow(table, request));
    }
    return table;
  }

  private void addRow(Table table, DemoRequest request) {
    Optional<Measurement> measured = summary.measurement(request);
    table.row(
        "  " + request.label(),
        measured.flatMap(Measurement::median).map(Text::of).orElse(NOT_MEASURED),
        measured.map(TradeOffTable::staleness).orElse(NOT_MEASURED),
        request.guarantee(),
        outcome(Stage.CUT_OFF, request),
        outcome(Stage.OTHERS, request));
  }

  private static String staleness(Measurement measured) {
    int reads = measured.staleness().size();
    if (reads == 0) {
      return NOT_MEASURED;
    }
    if (measured.staleReads() == 0) {
      return "0 of " + reads;
    }
    long percent = Math.max(1, Math.round(100.0 * measured.staleReads() / reads));
    return percent + "%, up to " + Text.of(measured.maxStaleness());
  }

  private String outcome(Stage stage, DemoRequest request) {
    return summary.last(stage, request).map(this::outcome).orElse(NOT_MEASURED);
  }

  private String outcome(RequestObservation seen) {
    if (seen.contradiction().isPresent()) {
      return "UNEXPECTED";
    }
    return seen.verdict().word() + (summary.isStale(seen) ? ", stale" : "");
  }
}
