package io.capstan.jepsen.checker.transaction;

import io.capstan.jepsen.checker.Verdict;
import io.capstan.jepsen.checker.linear.Bounds;
import io.capstan.jepsen.checker.linear.Budget;
import io.capstan.jepsen.checker.linear.KeyFinding;
import io.capstan.jepsen.checker.linear.Linearizability;
import io.capstan.jepsen.history.Event;
import io.capstan.jepsen.history.History;
import io.capstan.jepsen.history.Operation;
import io.capstan.jepsen.history.Position;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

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

  /** Returns true if the value of an invocation is a sequence of {@link MicroOp}s. */
  public static boolean isTransaction(Event invoke) {
    String value = invoke.value();
    return invoke.operation().equals("txn")
        || (value != null && value.startsWith("[[") && !invoke.operation().equals("append"));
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
    String gaveUp =
        writes.areUnique()
            ? checkGraph(new DependencyGraph(txns), writes, anomalies, new Budget(bounds))
            : searchStates(history, txns, anomalies, bounds);
    long committed = txns.stream().filter(writes::isCommitted).count();
    Verdict verdict =
        gaveUp.isEmpty()
            ? new Verdict(
                Verdict.Kind.VALID,
                "%d committed transactions are %sserializable"
                    .formatted(committed, strict ? "strictly " : ""))
            : new Verdict(Verdict.Kind.UNKNOWN, gaveUp);
    return TransactionFindings.of(anomalies.all(), verdict);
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
        reportNoOrder(conflict, anomalies);
      }
    }
    return budget.exhausted().isEmpty()
        ? ""
        : "no cycle was found, but the search for a serial order gave up: " + budget.exhausted();
  }

  /** Does the same as {@link #checkGraph} for a history in which values repeat. */
  private String searchStates(History history, List<Txn> txns, Anomalies anomalies, Bounds bounds) {
    List<Operation> operations = history.operations();
    List<KeyFinding> found = Linearizability.check(history, new DatabaseSpec(model), bounds);
    boolean relaxed = !strict && !Linearizability.overall(found).isValid();
    if (relaxed) {
      found =
          Linearizability.check(concurrent(history, operations), new DatabaseSpec(model), bounds);
    }
    found.stream()
        .flatMap(group -> group.witness().stream())
        .findFirst()
        .ifPresent(
            witness -> {
              Set<Integer> starts =
                  witness.conflict().stream()
                      .map(one -> (relaxed ? operations.get(one.start()) : one).start())
                      .collect(Collectors.toSet());
              reportNoOrder(
                  txns.stream().filter(txn -> starts.contains(txn.start())).toList(), anomalies);
            });
    Verdict verdict = Linearizability.overall(found);
    return verdict.kind() == Verdict.Kind.UNKNOWN
        ? "written values are not unique, and the search " + verdict.reason()
        : "";
  }

  private static void reportNoOrder(List<Txn> conflict, Anomalies anomalies) {
    anomalies.add(
        "no-serial-order", conflict, "every order of the transactions contradicts some read");
  }

  /**
   * Returns the history unchanged unless it has only completions, which Elle allows. Such
   * transactions have no known start, so they become concurrent.
   */
  public static History withInvocations(History history) {
    List<Event> events = history.events();
    if (events.stream().anyMatch(event -> event.type() == Event.Type.INVOKE)) {
      return history;
    }
    return concurrent(
        history,
        IntStream.range(0, events.size())
            .mapToObj(i -> new Operation(events.get(i), events.get(i), i, i))
            .toList());
  }

  /** Returns a history in which all operations begin, in order, before any completes. */
  private static History concurrent(History history, List<Operation> operations) {
    List<Event> events = new ArrayList<>();
    List<Position> positions = new ArrayList<>();
    for (boolean invoke : List.of(true, false)) {
      for (int i = 0; i < operations.size(); i++) {
        Event event = invoke ? operations.get(i).invoke() : operations.get(i).end();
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
        positions.add(history.positions().get(operations.get(i).start()));
      }
    }
    return new History(events, positions, 0);
  }
}
