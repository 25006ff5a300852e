package io.capstan.jepsen.checker.version;

import io.capstan.jepsen.checker.Convergence;
import io.capstan.jepsen.checker.Tally;
import io.capstan.jepsen.checker.Verdict;
import io.capstan.jepsen.checker.version.Versions.Seen;
import io.capstan.jepsen.history.Operation;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;

/**
 * The verdicts on the final reads, which run after faults have healed and writes have stopped.
 *
 * @param convergence all queried nodes return the same value for each key
 * @param noLostWrites no key has a value older than one of its acknowledged writes
 * @param noResurrection no key has a value that an acknowledged delete removed
 * @param noInvention no read in the entire history returns a value that was never written
 */
public record FinalState(
    Verdict convergence, Verdict noLostWrites, Verdict noResurrection, Verdict noInvention) {

  /**
   * Checks a history of reads and writes.
   *
   * @param operations the operations in invocation order
   * @param quietFrom the event index at which the final reads begin; no write may start at or after
   *     it
   * @param counts selects the final reads to check; the others are checked only for values that
   *     were never written
   * @throws IllegalArgumentException if a write starts during the final reads, or an operation is
   *     neither a read nor a write
   */
  public static FinalState of(
      List<Operation> operations, int quietFrom, Predicate<Operation> counts) {
    List<Access> accesses = Access.of(operations);
    Versions versions = new Versions(accesses);
    Tally invention = new Tally("reads");
    for (Access access : accesses) {
      if (!access.write()) {
        invention.record(versions.seen(access) == null, access.operation().toString());
      } else if (access.start() >= quietFrom) {
        throw new IllegalArgumentException("a write started during the final reads: " + access);
      }
    }
    List<Access> finalReads =
        accesses.stream()
            .filter(access -> !access.write() && access.start() >= quietFrom)
            .filter(access -> counts.test(access.operation()))
            .toList();
    return new FinalState(
        Convergence.of(finalReads.stream().map(Access::operation).toList(), value -> value),
        checkNotOlder(
            versions, finalReads, newest(accesses, false), "keys with a last read and writes"),
        checkNotOlder(
            versions,
            finalReads.stream().filter(read -> read.value() != null).toList(),
            newest(accesses, true),
            "keys with a value and deletes"),
        invention.verdict());
  }

  public Verdict worst() {
    return Verdict.worst(List.of(convergence, noLostWrites, noResurrection, noInvention));
  }

  /** Returns each key's latest acknowledged write (delete, if {@code deletes}) by start index. */
  private static Map<String, Integer> newest(List<Access> accesses, boolean deletes) {
    Map<String, Integer> starts = new HashMap<>();
    for (Access access : accesses) {
      if (access.write()
          && access.operation().acknowledged()
          && (!deletes || access.value() == null)) {
        starts.merge(access.key(), access.start(), Math::max);
      }
    }
    return starts;
  }

  private static Verdict checkNotOlder(
      Versions versions, List<Access> finalReads, Map<String, Integer> newest, String itemName) {
    Tally tally = new Tally(itemName);
    for (Access read : finalReads) {
      Integer start = newest.get(read.key());
      Seen seen = versions.seen(read);
      if (start != null && seen != null) {
        String example = read.operation() + " is older than event " + (start + 1);
        tally.record(seen.olderThan(start), example);
      }
    }
    return tally.verdict();
  }
}
