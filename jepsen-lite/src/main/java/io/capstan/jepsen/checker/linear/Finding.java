package io.capstan.jepsen.checker.linear;

import io.capstan.jepsen.checker.Verdict;
import io.capstan.jepsen.history.Operation;
import java.util.List;

/**
 * The result of one linearizability check of the calls on a key.
 *
 * @param reason the explanation, or empty if VALID
 * @param conflict if INVALID, the operations that cannot be linearized
 * @param reached if INVALID, an event index such that no prefix that ends before it fails
 */
record Finding(Verdict.Kind kind, String reason, List<Operation> conflict, int reached) {
  Finding {
    conflict = List.copyOf(conflict);
  }

  static Finding valid() {
    return new Finding(Verdict.Kind.VALID, "", List.of(), 0);
  }

  static Finding unknown(String reason) {
    return new Finding(Verdict.Kind.UNKNOWN, reason, List.of(), 0);
  }

  static Finding invalid(String reason, List<Operation> conflict, int reached) {
    return new Finding(Verdict.Kind.INVALID, reason, conflict, reached);
  }
}
