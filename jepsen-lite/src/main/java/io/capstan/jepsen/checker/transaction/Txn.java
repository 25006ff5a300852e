package io.capstan.jepsen.checker.transaction;

import io.capstan.jepsen.history.Event;
import io.capstan.jepsen.history.Operation;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * A transaction as its client observed it.
 *
 * @param id the index among the history's transactions, and the node in the dependency graph
 * @param steps the operations in program order; without reads unless the transaction was
 *     acknowledged
 * @param start the event index after which the transaction took effect, or -1 for a read that may
 *     be stale
 */
record Txn(int id, Operation operation, List<MicroOp> steps, int start) {
  int finish() {
    return operation.finish();
  }

  boolean failed() {
    return operation.end().type() == Event.Type.FAIL;
  }

  String name() {
    return Anomaly.Participant.name(operation);
  }

  Txn without(Set<String> keys) {
    return new Txn(
        id, operation, steps.stream().filter(step -> !keys.contains(step.key())).toList(), start);
  }

  Map<String, List<MicroOp>> stepsByKey() {
    return steps.stream()
        .collect(Collectors.groupingBy(MicroOp::key, LinkedHashMap::new, Collectors.toList()));
  }
}
