package io.capstan.jepsen.checker.liveness;

import io.capstan.jepsen.history.Event;
import io.capstan.jepsen.history.Operation;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;

/** The grouping of requests into kinds, so that one that works cannot hide one that fails. */
final class RequestKinds {
  /** Operations that wait for other clients or for a timer by design. */
  private static final Set<String> WAITING = Set.of("lock", "stall");

  /** Prefixes of the errors that a workload provokes in a healthy store. */
  private static final List<String> EXPECTED_ERRORS =
      List.of(
          "TRANSACTION_CONFLICT",
          "CONDITION_FAILED",
          "INSUFFICIENT_FUNDS",
          "NOT_HELD",
          "lost to concurrent writes",
          "every attempt lost to a concurrent write");

  private RequestKinds() {}

  /** Returns the requests by kind, without those that show neither progress nor failure. */
  static Map<String, List<Operation>> group(List<Operation> operations) {
    return operations.stream()
        .filter(RequestKinds::isEvidence)
        .collect(
            Collectors.groupingBy(
                request -> kind(request.invoke()), TreeMap::new, Collectors.toList()));
  }

  private static boolean isEvidence(Operation request) {
    return !WAITING.contains(request.invoke().operation())
        && (request.acknowledged()
            || EXPECTED_ERRORS.stream().noneMatch(request.end().receipt()::startsWith));
  }

  private static String kind(Event invoke) {
    String operation = invoke.operation();
    String value = invoke.value();
    if (operation.equals("read")) {
      return value == null ? "reads" : value + " reads"; // The value is the read's level.
    } else if (operation.equals("txn") && value != null && !value.contains("[append ")) {
      return "read-txn requests";
    }
    return operation.startsWith("read") ? operation + " requests" : "writes";
  }
}
