package io.capstan.jepsen.checker.transaction;

import io.capstan.jepsen.history.History;
import io.capstan.jepsen.history.Operation;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;

/**
 * A counterexample to a transactional guarantee.
 *
 * @param type the name in the literature, such as {@code G1a} or {@code G-single-realtime}
 * @param cycle for a dependency cycle, the edge from each transaction to the next; otherwise empty
 */
public record Anomaly(
    String type, String summary, List<Participant> transactions, List<Dependency> cycle) {
  public Anomaly {
    transactions = List.copyOf(transactions);
    cycle = List.copyOf(cycle);
  }

  /**
   * A transaction in a counterexample.
   *
   * @param line the line of its invocation in the history file
   * @param steps its reads and writes, for display
   */
  public record Participant(Operation operation, long line, List<String> steps) {
    public Participant {
      steps = List.copyOf(steps);
    }

    static Participant of(History history, Operation operation, List<String> steps) {
      return new Participant(operation, history.positions().get(operation.start()).line(), steps);
    }

    static String name(Operation operation) {
      return "T" + (operation.start() + 1);
    }

    /** Returns {@code T} and the one-based event number of the invocation. */
    public String name() {
      return name(operation);
    }

    public String outcome() {
      return operation.end().type().name().toLowerCase(Locale.ROOT);
    }

    public String heading() {
      return "%s (line %d, process %d, %s)"
          .formatted(name(), line, operation.invoke().process(), outcome());
    }
  }

  /**
   * The reason why one transaction must precede another.
   *
   * @param kind {@code ww}, {@code wr}, {@code rw} or {@code realtime}
   */
  public record Dependency(String from, String to, String kind, String reason) {}

  public String headline() {
    return type + ": " + summary;
  }

  /** Returns one line for each transaction and dependency. The text is not escaped. */
  public List<String> details() {
    return Stream.concat(
            transactions.stream().map(one -> one.heading() + ": " + String.join(", ", one.steps())),
            cycle.stream()
                .map(edge ->
                    "%s -%s-> %s: %s".formatted(edge.from, edge.kind, edge.to, edge.reason)))
        .toList();
  }
}
