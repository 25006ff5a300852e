package io.capstan.jepsen.checker.transaction;

import io.capstan.jepsen.history.History;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** A collector that keeps the first anomaly of each type. Not thread-safe. */
final class Anomalies {
  private final History history;
  private final DataModel model;
  private final Map<String, Anomaly> byType = new LinkedHashMap<>();

  Anomalies(History history, DataModel model) {
    this.history = history;
    this.model = model;
  }

  void add(String type, List<Txn> involved, String summary) {
    add(type, involved, summary, List.of());
  }

  void add(String type, List<Txn> involved, String summary, List<Anomaly.Dependency> cycle) {
    byType.computeIfAbsent(
        type,
        first ->
            new Anomaly(
                type,
                summary,
                involved.stream().distinct().map(this::participant).toList(),
                cycle));
  }

  void addNoOrder(List<Txn> conflict) {
    add("no-serial-order", conflict, "every order of the transactions contradicts some read");
  }

  private Anomaly.Participant participant(Txn txn) {
    return Anomaly.Participant.of(
        history,
        txn.operation(),
        txn.steps().stream().map(step -> step.describe(model.lists())).toList());
  }

  boolean has(String type) {
    return byType.containsKey(type);
  }

  List<Anomaly> all() {
    return List.copyOf(byType.values());
  }
}
