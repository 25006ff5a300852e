package io.capstan.jepsen.report;

import io.capstan.jepsen.checker.Verdict;
import io.capstan.jepsen.checker.linear.KeyFinding;
import io.capstan.jepsen.checker.run.FailureCodes;
import io.capstan.jepsen.checker.run.Retries;
import io.capstan.jepsen.history.Event;
import io.capstan.jepsen.history.Operation;
import io.capstan.jepsen.run.RunResult;
import io.capstan.jepsen.workload.Guarantee;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Values derived from the result of one lane.
 *
 * @param number the zero-based index of the lane
 * @param ok the number of acknowledged operations
 * @param fail the number of operations that definitely failed
 * @param info the number of operations with an unknown outcome
 * @param conflicting the invocations of the operations that prove a key non-linearizable
 */
record LaneFacts(
    int number, RunResult.LaneResult result, int ok, int fail, int info, Set<Event> conflicting) {
  LaneFacts {
    conflicting = Set.copyOf(conflicting);
  }

  static List<LaneFacts> of(RunResult result) {
    List<LaneFacts> facts = new ArrayList<>();
    for (RunResult.LaneResult lane : result.lanes()) {
      facts.add(of(facts.size(), lane));
    }
    return facts;
  }

  private static LaneFacts of(int number, RunResult.LaneResult lane) {
    Map<Event.Type, Integer> counts = new EnumMap<>(Event.Type.class);
    lane.operations().forEach(one -> counts.merge(one.end().type(), 1, Integer::sum));
    Set<Event> conflicting = new HashSet<>();
    for (KeyFinding finding : lane.judgement().findings()) {
      finding
          .witness()
          .ifPresent(witness -> witness.conflict().forEach(one -> conflicting.add(one.invoke())));
    }
    return new LaneFacts(
        number,
        lane,
        counts.getOrDefault(Event.Type.OK, 0),
        counts.getOrDefault(Event.Type.FAIL, 0),
        counts.getOrDefault(Event.Type.INFO, 0),
        conflicting);
  }

  FailureCodes failures() {
    return FailureCodes.of(result.operations());
  }

  Retries retries() {
    return Retries.of(result.operations());
  }

  /** Returns the HTML id of this lane's section. */
  String anchor() {
    return "lane-" + number;
  }

  String name() {
    return PlainText.abbreviate(result.lane().name());
  }

  boolean promises(Guarantee guarantee) {
    return result.lane().promised().contains(guarantee);
  }

  boolean inConflict(Operation operation) {
    return conflicting.contains(operation.invoke());
  }

  /** Returns the findings for the keys that have a counterexample. */
  List<KeyFinding> violatedKeys() {
    return result.judgement().findings().stream()
        .filter(finding -> finding.witness().isPresent())
        .toList();
  }

  /** Returns the number of promised guarantees with the given verdict, excluding unchecked ones. */
  long countPromised(Verdict.Kind kind) {
    return result.judgement().verdicts().entrySet().stream()
        .filter(entry -> promises(entry.getKey()) && entry.getValue().kind() == kind)
        .count();
  }

  /** Summarizes the promised guarantees, for example {@code 4 kept, 1 broken}. */
  String promises() {
    List<String> parts = new ArrayList<>();
    add(parts, countPromised(Verdict.Kind.VALID), "kept");
    add(parts, countPromised(Verdict.Kind.INVALID), "broken");
    add(parts, countPromised(Verdict.Kind.UNKNOWN), "unknown");
    Set<Guarantee> rest = new HashSet<>(result.lane().promised());
    rest.removeAll(result.judgement().verdicts().keySet());
    add(parts, rest.size(), "not checked");
    return parts.isEmpty() ? Numbers.NONE : String.join(", ", parts);
  }

  private static void add(List<String> parts, long count, String word) {
    if (count > 0) {
      parts.add(count + " " + word);
    }
  }
}
