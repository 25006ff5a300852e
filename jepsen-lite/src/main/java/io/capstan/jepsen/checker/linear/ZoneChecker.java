package io.capstan.jepsen.checker.linear;

import io.capstan.jepsen.checker.model.TextStep.Read;
import io.capstan.jepsen.checker.model.TextStep.Write;
import io.capstan.jepsen.history.Operation;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * An O(n log n) linearizability checker for a register whose written values are unique (Gibbons and
 * Korach 1997, theorem 4.4).
 *
 * <p>A cluster is the write of a value together with its reads. Its zone is the interval between
 * its earliest completion and its latest invocation. The zone is forward if the completion comes
 * first, in which case the register held the value throughout, and backward if all its calls
 * overlap. The history is linearizable if no two forward zones overlap and no forward zone contains
 * a backward one.
 *
 * <p>The initial value counts as written before all events. The zone of an indeterminate write that
 * was never read is unbounded, so no other zone contains it.
 */
final class ZoneChecker {
  private static final int BEFORE_ALL = -1;

  private static final class Cluster {
    private final List<Operation> operations = new ArrayList<>();
    private final int writeStart;
    private int firstEnd;
    private int lastStart;

    Cluster(int writeStart, int writeEnd) {
      this.writeStart = writeStart;
      this.firstEnd = writeEnd;
      this.lastStart = writeStart;
    }

    void add(Operation readBy) {
      operations.add(readBy);
      firstEnd = Math.min(firstEnd, readBy.finish());
      lastStart = Math.max(lastStart, readBy.start());
    }

    boolean isForward() {
      return firstEnd < lastStart;
    }

    int low() {
      return Math.min(firstEnd, lastStart);
    }

    int high() {
      return Math.max(firstEnd, lastStart);
    }
  }

  private final Map<@Nullable String, Cluster> clusters = new HashMap<>();

  private ZoneChecker() {}

  /**
   * Checks the calls on one key.
   *
   * @return empty if a call is neither a read nor a write, or if a value was written twice
   */
  static Optional<Finding> judge(List<? extends Call<?>> calls, @Nullable String initial) {
    ZoneChecker zones = new ZoneChecker();
    zones.clusters.put(initial, new Cluster(BEFORE_ALL, BEFORE_ALL));
    return zones.gather(calls) ? Optional.of(zones.find(calls)) : Optional.empty();
  }

  private boolean gather(List<? extends Call<?>> calls) {
    for (Call<?> call : calls) {
      if (call.step() instanceof Write write) {
        Cluster cluster = new Cluster(call.start(), call.finish());
        cluster.operations.add(call.operation());
        if (clusters.putIfAbsent(write.value(), cluster) != null) {
          return false;
        }
      } else if (!(call.step() instanceof Read)) {
        return false;
      }
    }
    return true;
  }

  private Finding find(List<? extends Call<?>> calls) {
    for (Call<?> call : calls) {
      if (call.step() instanceof Read read) {
        Cluster cluster = clusters.get(read.value());
        if (cluster == null || call.finish() < cluster.writeStart) {
          return Finding.invalid(
              "a value was read before it was written: " + call.operation(),
              List.of(call.operation()),
              0);
        }
        cluster.add(call.operation());
      }
    }
    return compare();
  }

  private Finding compare() {
    List<Cluster> forward = sorted(true);
    for (int i = 1; i < forward.size(); i++) {
      if (forward.get(i).low() < forward.get(i - 1).high()) {
        return invalid("held at the same time", forward.get(i - 1), forward.get(i));
      }
    }
    int index = 0;
    for (Cluster backward : sorted(false)) {
      while (index < forward.size() && forward.get(index).high() < backward.low()) {
        index++;
      }
      if (index < forward.size()
          && forward.get(index).low() < backward.low()
          && backward.high() < forward.get(index).high()) {
        return invalid("held within the interval of another", forward.get(index), backward);
      }
    }
    return Finding.valid();
  }

  private List<Cluster> sorted(boolean forward) {
    return clusters.values().stream()
        .filter(cluster -> cluster.isForward() == forward)
        .sorted(Comparator.comparingInt(Cluster::low))
        .toList();
  }

  private static Finding invalid(String how, Cluster first, Cluster second) {
    List<Operation> conflict = new ArrayList<>();
    for (Cluster cluster : List.of(first, second)) {
      cluster.operations.stream()
          .sorted(Comparator.comparingInt(Operation::start))
          .filter(operation ->
              operation.start() <= cluster.writeStart
                  || operation.finish() == cluster.firstEnd
                  || operation.start() == cluster.lastStart)
          .forEach(conflict::add);
    }
    return Finding.invalid("two values " + how, conflict, 0);
  }
}
