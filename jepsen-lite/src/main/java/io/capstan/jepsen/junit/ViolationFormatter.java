package io.capstan.jepsen.junit;

import static java.util.stream.Collectors.joining;

import io.capstan.jepsen.checker.Verdict;
import io.capstan.jepsen.checker.linear.Bounds;
import io.capstan.jepsen.checker.linear.KeyFinding;
import io.capstan.jepsen.checker.linear.Linearizability;
import io.capstan.jepsen.checker.model.Spec;
import io.capstan.jepsen.checker.shrink.Shrink;
import io.capstan.jepsen.history.Event;
import io.capstan.jepsen.history.History;
import io.capstan.jepsen.history.Operation;
import io.capstan.jepsen.history.Position;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.TreeSet;

/**
 * A formatter of linearizability violations, which minimizes the counterexample and describes it.
 *
 * @param rule the invariant that the model requires of each key
 */
record ViolationFormatter(History history, Spec<?> model, String rule, Bounds bounds) {
  private static final int TRIES_MAX = 2_000;

  /**
   * Maximum size of a counterexample shown in full. Larger ones show only where the search failed.
   */
  private static final int SHOWN_MAX = 12;

  /** Returns an INVALID verdict with the counterexample as its reason. */
  Verdict explain(KeyFinding invalid) {
    KeyFinding.Witness witness = invalid.witness().orElseThrow();
    History prefix = prefix(invalid.key(), witness.failingEvents());
    List<Operation> smallest =
        isInvalid(prefix)
            ? Shrink.of(prefix, this::isInvalid, TRIES_MAX).history().operations()
            : witness.conflict();
    List<Operation> shown = smallest.size() <= SHOWN_MAX ? smallest : witness.conflict();
    return new Verdict(
        Verdict.Kind.INVALID,
        "\"%s\": %s. No order of these operations explains their results:\n%s"
            .formatted(
                invalid.key(),
                rule,
                shown.stream().map(ViolationFormatter::line).collect(joining("\n"))));
  }

  private boolean isInvalid(History part) {
    return Linearizability.overall(Linearizability.check(part, model, bounds)).kind()
        == Verdict.Kind.INVALID;
  }

  /**
   * Returns a key's operations within the first {@code events} events, excluding failed ones.
   * Operations that complete later remain open.
   */
  private History prefix(String key, int events) {
    TreeSet<Integer> indexes = new TreeSet<>();
    for (Operation operation : history.operations()) {
      if (operation.invoke().key().equals(key) && operation.end().type() != Event.Type.FAIL) {
        indexes.add(operation.start());
        indexes.add(operation.finish());
      }
    }
    List<Event> kept = new ArrayList<>();
    List<Position> positions = new ArrayList<>();
    for (int index : indexes.headSet(events)) {
      kept.add(history.events().get(index));
      positions.add(history.positions().get(index));
    }
    return new History(kept, positions, history.clockSlackNanos());
  }

  private static String line(Operation operation) {
    Event invoke = operation.invoke();
    String argument = invoke.value() == null ? "" : " " + invoke.value();
    String end = operation.unknown() ? "?" : millis(operation.end());
    return "  from %s to %s ms, client %d: %s%s -> %s"
        .formatted(
            millis(invoke), end, invoke.process(), invoke.operation(), argument, result(operation));
  }

  private static String millis(Event event) {
    return String.format(Locale.ROOT, "%.1f", event.nanos() / 1e6);
  }

  private static String result(Operation operation) {
    if (operation.unknown()) {
      return "unknown";
    }
    String answer = operation.end().value();
    boolean isRead = operation.invoke().operation().equals("read");
    return answer != null ? answer : isRead ? "nothing" : "ok";
  }
}
