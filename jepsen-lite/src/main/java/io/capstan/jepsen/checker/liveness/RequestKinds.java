package io.capstan.jepsen.checker.liveness;

import io.capstan.jepsen.history.Event;
import io.capstan.jepsen.history.Operation;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Collectors;

/** The grouping of requests into kinds, so that one that works cannot hide one that fails. */
final class RequestKinds {
  private static final String WRITES = "writes";

  /** Prefixes of the errors that the data causes in a healthy store. */
  private static final List<String> FAILED_CONDITIONS =
      List.of("CONDITION_FAILED", "INSUFFICIENT_FUNDS", "NOT_HELD");

  /** Prefixes of the errors that other clients cause in a healthy store. */
  private static final List<String> CONFLICTS =
      List.of(
          "TRANSACTION_CONFLICT",
          "lost to concurrent writes",
          "every attempt lost to a concurrent write");

  private RequestKinds() {}

  /** Returns the requests by kind, without those that show neither progress nor failure. */
  static Map<String, List<Operation>> group(List<Operation> operations) {
    Set<Operation> refusals = new HashSet<>(correctRefusals(operations));
    return groupBy(
        operations.stream().filter(one -> isEvidence(one) && !refusals.contains(one)).toList(),
        RequestKinds::kind);
  }

  /**
   * Returns the requests whose condition failed, and those that found their lock lost right after a
   * stall, as the workload intends.
   */
  static List<Operation> correctRefusals(List<Operation> operations) {
    List<Operation> refusals = new ArrayList<>();
    Set<Integer> stalled = new HashSet<>();
    for (Operation request :
        operations.stream()
            .sorted(Comparator.comparingLong(one -> one.invoke().nanos()))
            .toList()) {
      int process = request.invoke().process();
      boolean provoked = stalled.remove(process) && failedWith(List.of("LOCK_LOST"), request);
      if (provoked || (failedWith(FAILED_CONDITIONS, request) && isEvidence(request))) {
        refusals.add(request);
      }
      if (request.invoke().operation().equals("stall") && request.acknowledged()) {
        stalled.add(process);
      }
    }
    return refusals;
  }

  /** Returns the requests by kind, with a separate group for each operation that writes. */
  static Map<String, List<Operation>> byOperation(List<Operation> operations) {
    return groupBy(
        operations,
        invoke -> kind(invoke).equals(WRITES) ? invoke.operation() + " requests" : kind(invoke));
  }

  /** Returns true if other clients can explain the request's failure or wait. */
  static boolean isContended(Operation request) {
    return request.invoke().operation().equals("lock") || failedWith(CONFLICTS, request);
  }

  private static Map<String, List<Operation>> groupBy(
      List<Operation> operations, Function<Event, String> name) {
    return operations.stream()
        .collect(
            Collectors.groupingBy(
                request -> name.apply(request.invoke()), TreeMap::new, Collectors.toList()));
  }

  private static boolean isEvidence(Operation request) {
    return !request.invoke().operation().equals("stall") && !isContended(request);
  }

  private static boolean failedWith(List<String> errors, Operation request) {
    return !request.acknowledged() && errors.stream().anyMatch(request.end().receipt()::startsWith);
  }

  private static String kind(Event invoke) {
    String operation = invoke.operation();
    String value = invoke.value();
    if (operation.equals("read")) {
      return value == null ? "reads" : value + " reads"; // The value is the read's level.
    } else if (operation.equals("txn") && value != null && !value.contains("[append ")) {
      return "read-txn requests";
    }
    return operation.startsWith("read") ? operation + " requests" : WRITES;
  }
}
