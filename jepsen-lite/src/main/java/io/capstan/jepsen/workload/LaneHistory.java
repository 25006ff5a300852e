package io.capstan.jepsen.workload;

import io.capstan.jepsen.checker.Convergence;
import io.capstan.jepsen.history.Event;
import io.capstan.jepsen.history.History;
import io.capstan.jepsen.history.Operation;
import java.util.List;

/**
 * The history of one lane.
 *
 * @param quietFrom the index of the first event of the final reads, or the number of events if
 *     there are none
 */
public record LaneHistory(Lane lane, History history, int quietFrom) {
  /** Returns the acknowledged final reads that reflect the state of their target nodes. */
  List<Operation> lastReads(List<Operation> operations) {
    return Convergence.reads(operations, quietFrom).stream()
        .filter(this::reflectsTargetNode)
        .toList();
  }

  boolean reflectsTargetNode(Operation read) {
    Event invoke = read.invoke();
    return lane.reflectsNode(invoke.node(), invoke.value(), read.end().node());
  }

  /** Narrows this history to a subset of its events, which must have kept their positions. */
  public LaneHistory subhistory(History subhistory) {
    if (quietFrom >= history.events().size()) {
      return new LaneHistory(lane, subhistory, subhistory.events().size());
    }
    long quietLine = history.positions().get(quietFrom).line();
    long before = subhistory.positions().stream().filter(at -> at.line() < quietLine).count();
    return new LaneHistory(lane, subhistory, (int) before);
  }
}
