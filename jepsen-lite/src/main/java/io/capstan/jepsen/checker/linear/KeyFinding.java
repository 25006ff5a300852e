package io.capstan.jepsen.checker.linear;

import io.capstan.jepsen.checker.Verdict;
import io.capstan.jepsen.history.Operation;
import java.util.List;
import java.util.Optional;

/**
 * The linearizability result for one key.
 *
 * @param key the key, or empty if the history has no keys
 * @param operations the number of acknowledged or indeterminate operations on the key
 * @param method {@code zones} or {@code search}
 * @param steps the number of search steps
 * @param witness the counterexample, if the verdict is INVALID
 */
public record KeyFinding(
    String key,
    Verdict verdict,
    int operations,
    String method,
    long steps,
    Optional<Witness> witness) {

  /**
   * A counterexample to linearizability.
   *
   * @param failingEvents the length in events of a prefix of the history that already fails
   * @param shortest whether no shorter prefix fails; false if a resource limit prevented proving
   *     that
   * @param conflict the operations in that prefix that cannot be linearized
   */
  public record Witness(int failingEvents, boolean shortest, List<Operation> conflict) {
    public Witness {
      conflict = List.copyOf(conflict);
    }
  }
}
