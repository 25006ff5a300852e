package io.capstan.jepsen.demo;

import io.capstan.client.shell.output.Table;
import java.util.List;
import java.util.function.Function;
import java.util.stream.Stream;

/** The table of each request's median latency from each region. */
record RegionalTable(List<RegionalMeasurement> cells) {
  static final List<String> CAPTION =
      List.of(
          "Median latency from each region, in milliseconds and in wide-area round trips (RTT).",
          "For accounts, the RTT is to the leader. For carts, and beside the leader, it is to the nearest",
          "other region. A * means that some requests failed.");

  Table table() {
    var table =
        new Table(
            row("REQUEST", DemoRequest.STRONG_PUT, cell -> "FROM " + cell.region())
                .toArray(String[]::new));
    for (DemoKeyspace keyspace : DemoKeyspace.values()) {
      List<DemoRequest> requests =
          DemoRequest.in(keyspace).stream().filter(DemoRequest::isMeasured).toList();
      table.row(
          row(keyspace.heading(), requests.get(0), cell -> "RTT " + Text.of(cell.roundTrip()))
              .toArray());
      for (DemoRequest request : requests) {
        table.row(row("  " + request.label(), request, RegionalMeasurement::cell).toArray());
      }
    }
    return table;
  }

  private Stream<String> row(
      String label, DemoRequest request, Function<RegionalMeasurement, String> text) {
    return Stream.concat(
        Stream.of(label),
        cells.stream().filter(cell -> cell.measured().request() == request).map(text));
  }
}
