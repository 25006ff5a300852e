package io.capstan.jepsen.demo;

import io.capstan.client.shell.output.Table;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** All observations so far, in order. */
record Summary(List<Observation> observations) {
  private static final String NOT_SENT = "-";

  Summary {
    observations = List.copyOf(observations);
  }

  List<String> contradictions() {
    return observations.stream().flatMap(seen -> seen.contradiction().stream()).toList();
  }

  /** Returns the last result of a request in a stage, or empty if it was not made there. */
  Optional<RequestObservation> last(Stage stage, DemoRequest request) {
    return observationsOf(stage, request).reduce((earlier, later) -> later);
  }

  private Stream<RequestObservation> observationsOf(Stage stage, DemoRequest request) {
    return observations.stream()
        .filter(RequestObservation.class::isInstance)
        .map(RequestObservation.class::cast)
        .filter(
            observation ->
                observation.scene().stage() == stage && observation.question() == request);
  }

  /** Returns the table cell for a request in a stage, listing each distinct outcome. */
  String cell(DemoRequest request, Stage stage) {
    String cells =
        observationsOf(stage, request)
            .map(RequestObservation::cell)
            .distinct()
            .collect(Collectors.joining(" / "));
    return cells.isEmpty() ? NOT_SENT : cells;
  }

  /** Returns a table with one row per request and one column per stage. */
  Table table() {
    Stream<String> stages = Arrays.stream(Stage.values()).map(Stage::column);
    var table =
        new Table(Stream.concat(Stream.of("KEYSPACE", "REQUEST"), stages).toArray(String[]::new));
    for (DemoRequest request : DemoRequest.values()) {
      List<Object> cells = new ArrayList<>(List.of(request.mode(), request.label()));
      for (Stage stage : Stage.values()) {
        cells.add(cell(request, stage));
      }
      table.row(cells.toArray());
    }
    return table;
  }
}
