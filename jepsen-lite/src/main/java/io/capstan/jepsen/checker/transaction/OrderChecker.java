package io.capstan.jepsen.checker.transaction;

import io.capstan.jepsen.checker.Elements;
import io.capstan.jepsen.checker.Verdict;
import io.capstan.jepsen.checker.transaction.Anomaly.Dependency;
import io.capstan.jepsen.checker.transaction.Anomaly.Participant;
import io.capstan.jepsen.checker.transaction.Orders.Order;
import io.capstan.jepsen.history.Event;
import io.capstan.jepsen.history.History;
import io.capstan.jepsen.history.Operation;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The checker of a limit on open {@link Orders}, which holds only if range reads have no phantoms.
 * Most phantoms leave the limit intact, so the checker also reports pairs of operations that have
 * no strictly serial order. It does not search for longer cycles.
 */
public final class OrderChecker {
  private final History history;
  private final Map<String, Anomaly> anomalies = new LinkedHashMap<>();

  private OrderChecker(History history) {
    this.history = history;
  }

  /**
   * Checks a history.
   *
   * @throws io.capstan.jepsen.history.MalformedHistoryException if an operation does not fit the
   *     model
   */
  public static TransactionFindings check(History history) {
    OrderChecker checker = new OrderChecker(history);
    List<Operation> operations = history.operations();
    operations.forEach(checker::requireWellFormed);
    Orders.byCustomer(operations).values().forEach(checker::checkCustomer);
    long reads = operations.stream().filter(Orders::hasResult).count();
    return TransactionFindings.of(
        List.copyOf(checker.anomalies.values()),
        reads == 0
            ? new Verdict(Verdict.Kind.UNKNOWN, "no read of the orders succeeded")
            : new Verdict(
                Verdict.Kind.VALID,
                "%d range reads show at most %d orders, and no phantom"
                    .formatted(reads, Orders.LIMIT)));
  }

  private void requireWellFormed(Operation operation) {
    String verb = operation.invoke().operation();
    String result = String.valueOf(operation.end().value());
    if (!Orders.isVerb(verb)) {
      throw history.malformedAt(
          operation.start(),
          "operation \"%s\" is not supported by the orders model; choose another --model"
              .formatted(verb));
    } else if (Orders.hasResult(operation) && !Elements.isParsable(result)) {
      throw history.malformedAt(
          operation.finish(), verb + " must return a sequence of orders, not " + result);
    }
  }

  private void checkCustomer(Orders orders) {
    for (Operation reader : orders.readers()) {
      checkResult(orders, reader);
      for (String id : orders.seenBy(reader)) {
        orders
            .order(id)
            .filter(order -> order.placement().start() < reader.finish())
            .ifPresentOrElse(
                order -> checkSeen(reader, order), () -> reportUnplaced(orders, reader, id));
      }
      orders.all().stream()
          .filter(order -> orders.precedes(reader, order))
          .forEach(order -> checkMissed(orders, reader, order));
    }
  }

  private void checkResult(Orders orders, Operation reader) {
    List<String> seen = orders.seenBy(reader);
    if (!seen.equals(seen.stream().distinct().sorted().toList())) {
      report(
          "unordered-scan", name(reader) + " read rows twice or out of key order", List.of(reader));
    } else if (seen.size() > Orders.LIMIT) {
      report(
          "too-many-orders",
          "%s read %d open orders of %s, although no transaction exceeds the limit of %d"
              .formatted(name(reader), seen.size(), reader.invoke().key(), Orders.LIMIT),
          Stream.concat(
                  seen.stream().flatMap(id -> orders.attemptToPlace(id).stream()),
                  Stream.of(reader))
              .toList());
    }
  }

  private void reportUnplaced(Orders orders, Operation reader, String id) {
    Optional<Operation> attempt =
        orders.attemptToPlace(id).filter(one -> one.start() < reader.finish());
    report(
        attempt.isPresent() ? "G1a" : "garbage-read",
        "%s read order %s, which no committed transaction had placed".formatted(name(reader), id),
        Stream.concat(attempt.stream(), Stream.of(reader)).toList());
  }

  private void checkSeen(Operation reader, Order order) {
    Operation removal = order.sureRemoval().orElse(reader);
    String missed = "delete of order " + order.id();
    if (removal.finish() < reader.start()) {
      reportStale(removal, reader, missed);
    } else if (!removal.equals(reader)
        && Orders.is(Orders.CANCEL, removal)
        && Orders.is(Orders.CANCEL, reader)) {
      report(
          "G2",
          "two transactions canceled the same order",
          List.of(removal, reader),
          antiDependency(removal, reader, missed),
          antiDependency(reader, removal, missed));
    }
  }

  private void checkMissed(Orders orders, Operation reader, Order order) {
    Operation writer = order.placement();
    Optional<Order> own = orders.placedBy(reader);
    if (writer.finish() < reader.start()) {
      reportStale(writer, reader, "order " + order.id());
    } else if (own.isPresent() && orders.precedes(writer, own.get())) {
      report(
          "phantom",
          "two transactions each inserted a row into the range that the other had read",
          List.of(reader, writer),
          antiDependency(reader, writer, "order " + order.id()),
          antiDependency(writer, reader, "order " + own.get().id()));
    }
  }

  private void reportStale(Operation writer, Operation reader, String missed) {
    report(
        "G-single-realtime",
        "a range read missed a write that had completed before it began",
        List.of(writer, reader),
        new Dependency(
            name(writer),
            name(reader),
            "realtime",
            "%s completed before %s began".formatted(name(writer), name(reader))),
        antiDependency(reader, writer, missed));
  }

  private static Dependency antiDependency(Operation reader, Operation writer, String missed) {
    return new Dependency(
        name(reader),
        name(writer),
        "rw",
        "%s read %s, and missed %s's %s"
            .formatted(name(reader), reader.end().value(), name(writer), missed));
  }

  private void report(String type, String summary, List<Operation> involved, Dependency... cycle) {
    anomalies.computeIfAbsent(
        type,
        first ->
            new Anomaly(
                type,
                summary,
                involved.stream().map(one -> Participant.of(history, one, steps(one))).toList(),
                List.of(cycle)));
  }

  private static List<String> steps(Operation operation) {
    Event invoke = operation.invoke();
    String request =
        invoke.operation()
            + " "
            + invoke.key()
            + (invoke.value() == null ? "" : " " + invoke.value());
    return Orders.hasResult(operation)
        ? List.of(request, "read " + operation.end().value())
        : List.of(request);
  }

  private static String name(Operation operation) {
    return Participant.name(operation);
  }
}
