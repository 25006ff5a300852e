package io.capstan.jepsen.workload;

import io.capstan.jepsen.checker.linear.Bounds;
import io.capstan.jepsen.checker.model.TextSpec;
import io.capstan.jepsen.history.Event;
import io.capstan.jepsen.history.History;

/** The checks for read/write registers. */
final class RegisterJudge {
  private RegisterJudge() {}

  /** Checks reads and writes of single rows, or of all rows that belong to a key. */
  static Judgement judgeRegisters(LaneHistory lane, Bounds bounds) {
    return judge(lane, bounds, TextSpec.register(null), false);
  }

  static Judgement judgeCasRegisters(LaneHistory lane, Bounds bounds) {
    return judge(lane, bounds, TextSpec.casRegister(null), false);
  }

  static Judgement judgeDeletes(LaneHistory lane, Bounds bounds) {
    return judge(lane, bounds, TextSpec.casRegister(null), true);
  }

  private static Judgement judge(LaneHistory lane, Bounds bounds, TextSpec spec, boolean deletes) {
    LaneFindings findings = new LaneFindings(lane, bounds);
    History history = lane.history();
    findings.checkOrdering(history, spec);
    findings.checkSessionGuarantees(history.operations());
    findings.checkStalenessBound(history, findings.measureStaleness(history));
    findings.checkFinalReads(history.operations(), deletes);
    return findings.judgement();
  }

  /**
   * Checks reads at mixed levels. STRONG reads must be linearizable with all writes, and EVENTUAL
   * reads are exempt from session guarantees. The staleness bound is not checked, because no read
   * uses the lane's default level.
   */
  static Judgement judgeMixedLevels(LaneHistory lane, Bounds bounds) {
    LaneFindings findings = new LaneFindings(lane, bounds);
    History history = lane.history();
    History strong = HistoryTransforms.filterReads(read -> isAt(read, Lane.STRONG), history);
    findings.checkLinearizability(strong, TextSpec.register(null));
    History session = HistoryTransforms.filterReads(read -> !isAt(read, Lane.EVENTUAL), history);
    findings.checkSessionGuarantees(session.operations());
    var unused = findings.measureStaleness(history);
    findings.checkFinalReads(history.operations(), false);
    return findings.judgement();
  }

  private static boolean isAt(Event read, String level) {
    return level.equals(read.value());
  }
}
