package io.capstan.jepsen.workload;

import io.capstan.jepsen.checker.SetChecker;
import io.capstan.jepsen.checker.Tally;
import io.capstan.jepsen.checker.Verdict;
import io.capstan.jepsen.checker.linear.Bounds;
import io.capstan.jepsen.checker.linear.KeyFinding;
import io.capstan.jepsen.checker.linear.Linearizability;
import io.capstan.jepsen.checker.linear.SequentialConsistency;
import io.capstan.jepsen.checker.model.Spec;
import io.capstan.jepsen.checker.version.FinalState;
import io.capstan.jepsen.checker.version.SessionGuarantees;
import io.capstan.jepsen.checker.version.Staleness;
import io.capstan.jepsen.history.History;
import io.capstan.jepsen.history.Operation;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;

/** An accumulator of the checker results for one lane. Not thread-safe. */
final class LaneFindings {
  /** The search step limit per key on a lane that does not promise linearizability. */
  private static final long UNPROMISED_STEPS = 100_000;

  /** The search step limit on a lane that promises sequential consistency, not linearizability. */
  private static final long SEQUENTIAL_STEPS = 2_000;

  /** The step limit for sequential consistency on other lanes; low because the search is slow. */
  private static final long UNPROMISED_SEQUENTIAL_STEPS = 20;

  private static final Verdict NO_KEYS = new Verdict(Verdict.Kind.UNKNOWN, "no keys to judge");

  private final LaneHistory lane;
  private final Bounds bounds;
  private final Map<Guarantee, Verdict> verdicts = new EnumMap<>(Guarantee.class);
  private List<KeyFinding> keys = List.of();
  private Optional<Staleness> staleness = Optional.empty();

  LaneFindings(LaneHistory lane, Bounds bounds) {
    this.lane = lane;
    this.bounds = bounds;
  }

  Judgement judgement() {
    return new Judgement(verdicts, keys, staleness);
  }

  /** Records a verdict, keeping the worst one for each guarantee. */
  void put(Guarantee guarantee, Verdict verdict) {
    verdicts.merge(guarantee, verdict, (one, other) -> Verdict.worst(List.of(one, other)));
  }

  /**
   * Reports unparsable response values as violations of {@link Guarantee#NO_INVENTION}.
   *
   * @param readable accepts the values that are well formed for this workload
   * @return the history without the unparsable values
   */
  History withoutUnparsable(History history, Predicate<String> readable) {
    Tally responses = new Tally("responses with a value");
    for (Operation operation : history.operations()) {
      String value = operation.acknowledged() ? operation.end().value() : null;
      if (value != null) {
        responses.record(!readable.test(value), operation + " cannot be parsed");
      }
    }
    if (responses.verdict().kind() == Verdict.Kind.INVALID) {
      put(Guarantee.NO_INVENTION, responses.verdict());
    }
    return HistoryTransforms.keepParsable(readable, history);
  }

  /** Checks linearizability and sequential consistency. */
  void checkOrdering(History history, Spec<?> spec) {
    checkLinearizability(history, spec);
    put(Guarantee.SEQUENTIAL, sequentialVerdict(history, spec));
  }

  private Verdict sequentialVerdict(History history, Spec<?> spec) {
    if (keys.isEmpty()) {
      return NO_KEYS;
    } else if (Linearizability.overall(keys).isValid()) {
      return new Verdict(Verdict.Kind.VALID, "every key is linearizable");
    }
    boolean sequentialOnly = promises(Guarantee.SEQUENTIAL) && !promises(Guarantee.LINEARIZABLE);
    long steps = sequentialOnly ? SEQUENTIAL_STEPS : UNPROMISED_SEQUENTIAL_STEPS;
    return SequentialConsistency.check(history, spec, keys, bounds.withStepLimit(steps));
  }

  private boolean promises(Guarantee guarantee) {
    return lane.lane().promised().contains(guarantee);
  }

  void checkLinearizability(History history, Spec<?> spec) {
    Bounds allowed =
        promises(Guarantee.LINEARIZABLE) ? bounds : bounds.withStepLimit(UNPROMISED_STEPS);
    keys = Linearizability.check(history, spec, allowed);
    put(Guarantee.LINEARIZABLE, overall(keys));
  }

  private static Verdict overall(List<KeyFinding> keys) {
    Verdict worst = Linearizability.overall(keys);
    if (keys.isEmpty()) {
      return NO_KEYS;
    } else if (worst.isValid()) {
      int operations = keys.stream().mapToInt(KeyFinding::operations).sum();
      return new Verdict(
          Verdict.Kind.VALID,
          "%d operations on %d keys can be ordered".formatted(operations, keys.size()));
    }
    List<KeyFinding> bad =
        keys.stream().filter(key -> key.verdict().kind() == worst.kind()).toList();
    return new Verdict(
        worst.kind(),
        "%d of %d keys; first: key %s: %s"
            .formatted(bad.size(), keys.size(), bad.get(0).key(), worst.reason()));
  }

  void checkSessionGuarantees(List<Operation> operations) {
    SessionGuarantees found = SessionGuarantees.of(operations, lane.lane()::sessionScope);
    put(Guarantee.READ_YOUR_WRITES, found.readYourWrites());
    put(Guarantee.MONOTONIC_READS, found.monotonicReads());
    put(Guarantee.MONOTONIC_WRITES, found.monotonicWrites());
    put(Guarantee.WRITES_FOLLOW_READS, found.writesFollowReads());
  }

  /** Measures and records the staleness of reads. */
  Staleness measureStaleness(History history) {
    Staleness found = Staleness.of(history);
    staleness = Optional.of(found);
    return found;
  }

  /** Checks any staleness bound. Without a replicated log, only acknowledged writes count. */
  void checkStalenessBound(History history, Staleness measured) {
    Staleness judged = lane.lane().conditional() ? measured : Staleness.ofAcknowledged(history);
    lane.lane()
        .stalenessMax()
        .ifPresent(max -> put(Guarantee.BOUNDED_STALENESS, judged.within(max)));
  }

  /** Checks the lane's staleness bound, if it has one, for grow-only collections. */
  void checkElementStaleness(List<Operation> operations) {
    lane.lane()
        .stalenessMax()
        .ifPresent(
            max -> put(Guarantee.BOUNDED_STALENESS, SetChecker.withinBound(operations, max)));
  }

  /** Checks the final reads. */
  void checkFinalReads(List<Operation> operations, boolean deletes) {
    FinalState found = FinalState.of(operations, lane.quietFrom(), lane::reflectsTargetNode);
    put(Guarantee.CONVERGENCE, found.convergence());
    put(Guarantee.NO_INVENTION, found.noInvention());
    put(Guarantee.NO_LOST_WRITES, found.noLostWrites());
    if (deletes) {
      put(Guarantee.NO_RESURRECTION, found.noResurrection());
    }
  }
}
