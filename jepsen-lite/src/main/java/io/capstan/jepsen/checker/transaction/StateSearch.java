package io.capstan.jepsen.checker.transaction;

import io.capstan.jepsen.checker.linear.Bounds;
import io.capstan.jepsen.checker.linear.KeyFinding;
import io.capstan.jepsen.checker.linear.Linearizability;
import io.capstan.jepsen.checker.model.Model;
import io.capstan.jepsen.checker.model.Spec;
import io.capstan.jepsen.history.Event;
import io.capstan.jepsen.history.History;
import io.capstan.jepsen.history.Operation;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * The search for a serial order where written values repeat. Groups of keys that share no
 * transaction are independent, so only those with an ambiguous key are searched, one at a time.
 *
 * <p>Cheap passes come first: a single key can refute its group, and an order that respects real
 * time also proves plain serializability. Not thread-safe.
 */
final class StateSearch {
  private static final int WITNESSES_MAX = 10;

  private final Serializability checker;
  private final List<Txn> txns;
  private final Set<String> ambiguous;
  private final Anomalies anomalies;
  private final KeyGroups groups;
  private final Set<String> undecided = new HashSet<>();
  private String reason = "";

  StateSearch(Serializability checker, List<Txn> all, Set<String> ambiguous, Anomalies anomalies) {
    this.checker = checker;
    this.txns = all.stream().filter(txn -> !txn.failed()).toList();
    this.ambiguous = ambiguous;
    this.anomalies = anomalies;
    this.groups = new KeyGroups(txns);
    ambiguous.stream().map(groups::groupOf).forEach(undecided::add);
  }

  /**
   * Reports an anomaly if there is no order. Returns why the search gave up, or an empty string.
   */
  String run(Bounds bounds) {
    List<Pass> passes = new ArrayList<>();
    for (boolean realTime : checker.strict() ? List.of(true) : List.of(true, false)) {
      passes.add(new Pass(realTime, /* singleKeys= */ true));
      passes.add(new Pass(realTime, /* singleKeys= */ false));
    }
    for (int i = 0; i < passes.size() && !undecided.isEmpty(); i++) {
      passes.get(i).search(i == passes.size() - 1 ? bounds : bounds.timeShare(passes.size()));
    }
    return undecided.isEmpty() ? "" : "written values are not unique, and the search " + reason;
  }

  /** One linearizability check of the undecided groups, or of each of their ambiguous keys. */
  private final class Pass implements Spec<List<MicroOp>> {
    private final boolean realTime;
    private final boolean singleKeys;

    Pass(boolean realTime, boolean singleKeys) {
      this.realTime = realTime;
      this.singleKeys = singleKeys;
    }

    void search(Bounds bounds) {
      Spec<?> spec =
          singleKeys && checker.model().lists() ? new SingleListSpec(this::relevantSteps) : this;
      for (KeyFinding found : Linearizability.check(history(), spec, bounds)) {
        if (found.witness().isPresent() && realTime == checker.strict()) {
          anomalies.addNoOrder(
              found.witness().get().conflict().stream()
                  .limit(WITNESSES_MAX)
                  .map(this::txn)
                  .toList());
          undecided.clear();
        } else if (!found.verdict().isValid()) {
          reason = found.verdict().reason();
        } else if (!singleKeys || groups.size(found.key()) == 1) {
          undecided.remove(found.key());
        }
      }
    }

    /** Returns the transactions' intervals as a history whose processes are their indexes. */
    private History history() {
      Map<Integer, List<Event>> byTime = new TreeMap<>();
      for (int i = 0; i < txns.size(); i++) {
        Txn txn = txns.get(i);
        Event invoke = new Event(Event.Type.INVOKE, i, 0, "", "", "txn", "", null);
        byTime.computeIfAbsent(realTime ? txn.start() : -1, time -> new ArrayList<>()).add(invoke);
        byTime
            .computeIfAbsent(txn.finish(), time -> new ArrayList<>())
            .add(invoke.end(txn.operation().end().type(), 0, null));
      }
      return History.recorded(byTime.values().stream().flatMap(List::stream).toList());
    }

    private Txn txn(Operation operation) {
      return txns.get(operation.invoke().process());
    }

    private List<MicroOp> relevantSteps(Operation operation) {
      return txn(operation).steps().stream()
          .filter(step -> operation.acknowledged() || !step.isRead())
          .filter(step -> !singleKeys || ambiguous.contains(step.key()))
          .filter(step -> undecided.contains(groups.groupOf(step.key())))
          .toList();
    }

    @Override
    public Map<String, List<MicroOp>> steps(Operation operation) {
      return relevantSteps(operation).stream()
          .collect(
              Collectors.groupingBy(step -> singleKeys ? step.key() : groups.groupOf(step.key())));
    }

    @Override
    public Model<?, List<MicroOp>> model(List<List<MicroOp>> steps) {
      return naive();
    }

    @Override
    public Model<?, List<MicroOp>> naive() {
      return new DatabaseModel(checker.model());
    }
  }
}
