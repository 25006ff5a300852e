package io.capstan.jepsen.demo;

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

  Optional<Measurement> measurement(DemoRequest request) {
    return all(Measurement.class).filter(measured -> measured.request() == request).findFirst();
  }

  /** Returns true if a get succeeded but missed the last earlier acknowledged put to its row. */
  boolean isStale(RequestObservation get) {
    return !get.question().isPut()
        && get.isServed()
        && all(RequestObservation.class)
            .takeWhile(earlier -> !earlier.equals(get))
            .filter(put -> put.question().isPut() && put.isServed() && put.key().equals(get.key()))
            .reduce((earlier, later) -> later)
            .filter(put -> !put.value().equals(get.value()))
            .isPresent();
  }

  <T extends Observation> Stream<T> all(Class<T> kind) {
    return observations.stream().filter(kind::isInstance).map(kind::cast);
  }

  private Stream<RequestObservation> observationsOf(Stage stage, DemoRequest request) {
    return all(RequestObservation.class)
        .filter(observation ->
            observation.scene().stage() == stage && observation.question() == request);
  }

  /** Returns the JSON table's cell for a request in a stage, listing each distinct outcome. */
  String cell(DemoRequest request, Stage stage) {
    String cells =
        observationsOf(stage, request)
            .map(RequestObservation::cell)
            .distinct()
            .collect(Collectors.joining(" / "));
    return cells.isEmpty() ? NOT_SENT : cells;
  }
}
