package io.capstan.jepsen.checker.transaction;

import io.capstan.jepsen.checker.Verdict;
import io.capstan.jepsen.checker.linear.Bounds;
import io.capstan.jepsen.checker.linear.Budget;
import io.capstan.jepsen.checker.linear.KeyFinding;
import io.capstan.jepsen.checker.linear.Linearizability;
import io.capstan.jepsen.history.Event;
import io.capstan.jepsen.history.History;
import io.capstan.jepsen.history.Position;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;

/**
 * The checker for transactions on lists or registers. VALID means that a serial order exists, and
 * INVALID that none does, whichever of the indeterminate transactions committed.
 *
 * @param strict whether the order must also respect real time
 */
public record Serializability(DataModel model, boolean strict) {
  /** The operations that may return, for each key separately, any earlier committed value. */
  public static final List<String> WEAK_READS =
      List.of("read-session", "read-bounded", "read-eventual");

  public static boolean isWeakRead(Event event) {
    return WEAK_READS.contains(event.operation());
  }

  /**
   * Checks a history.
   *
   * @throws io.capstan.jepsen.history.MalformedHistoryException if an operation does not fit the
   *     model
   */
  public TransactionFindings check(History history, Bounds bounds) {
    List<Txn> txns = new TxnParser(model).parse(history);
    Anomalies anomalies = new Anomalies(history, model);
    Writes writes = new Writes(txns, model, anomalies);
    Set<String> ambiguous = writes.ambiguousKeys();
    List<Txn> inferable = txns;
    if (!ambiguous.isEmpty()) {
      // An order that explains all keys also explains some, so anomalies among the rest are real.
      txns.forEach(writes::checkAmbiguousReads);
      inferable = txns.stream().map(txn -> txn.without(ambiguous)).toList();
      writes = new Writes(inferable, model, anomalies);
    }
    Bounds shared = bounds.withSharedDeadline();
    String gaveUp =
        checkGraph(new DependencyGraph(inferable), writes, anomalies, new Budget(shared));
    if (!ambiguous.isEmpty() && anomalies.all().isEmpty()) {
      String undecided = new StateSearch(this, txns, ambiguous, anomalies).run(shared);
      gaveUp = gaveUp.isEmpty() ? undecided : gaveUp;
    }
    long committed = txns.stream().filter(writes::isCommitted).count();
    return TransactionFindings.of(anomalies.all(), verdict(gaveUp, committed));
  }

  /** Checks each list on its own for linearizability, ignoring weak reads. */
  public static List<KeyFinding> checkEachList(History history, Bounds bounds) {
    TxnParser parser = new TxnParser(DataModel.LISTS);
    return Linearizability.check(
        history,
        new SingleListSpec(
            operation -> isWeakRead(operation.invoke()) ? List.of() : parser.steps(operation)),
        bounds);
  }

  private Verdict verdict(String gaveUp, long committed) {
    return gaveUp.isEmpty()
        ? new Verdict(
            Verdict.Kind.VALID,
            "%d committed transactions are %sserializable"
                .formatted(committed, strict ? "strictly " : ""))
        : new Verdict(Verdict.Kind.UNKNOWN, gaveUp);
  }

  /** Reports anomalies, and returns why the check is incomplete, or an empty string. */
  private String checkGraph(
      DependencyGraph graph, Writes writes, Anomalies anomalies, Budget budget) {
    List<RegisterDependencies.Version> versions = List.of();
    if (model.lists()) {
      new ListDependencies(graph, writes, anomalies).infer();
    } else {
      versions = new RegisterDependencies(graph, writes, anomalies, model.initial()).infer(strict);
    }
    if (strict) {
      graph.addRealTime();
    }
    new Cycles(graph, anomalies).find();
    if (!versions.isEmpty() && anomalies.all().isEmpty()) {
      List<Txn> conflict = new VersionOrderSearch(graph, versions, budget).conflict();
      if (!conflict.isEmpty()) {
        anomalies.addNoOrder(conflict);
      }
    }
    return budget.exceededLimit().isEmpty()
        ? ""
        : "no cycle was found, but the search for a serial order gave up: "
            + budget.exceededLimit();
  }

  /**
   * Returns the history unchanged unless it has only completions, which Elle allows. Such
   * transactions have no known start, so they become concurrent.
   */
  public static History withInvocations(History history) {
    List<Event> completions = history.events();
    if (completions.stream().anyMatch(event -> event.type() == Event.Type.INVOKE)) {
      return history;
    }
    List<Event> events = new ArrayList<>();
    List<Position> positions = new ArrayList<>();
    for (boolean invoke : List.of(true, false)) {
      for (int i = 0; i < completions.size(); i++) {
        Event event = completions.get(i);
        events.add(
            new Event(
                invoke ? Event.Type.INVOKE : event.type(),
                i,
                0,
                "",
                "",
                event.operation(),
                event.key(),
                event.value()));
        positions.add(history.positions().get(i));
      }
    }
    return new History(events, positions, 0);
  }
}
