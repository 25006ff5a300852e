package io.capstan.jepsen.workload;

import io.capstan.jepsen.checker.Convergence;
import io.capstan.jepsen.checker.CounterChecker;
import io.capstan.jepsen.checker.MonotonicReads;
import io.capstan.jepsen.checker.OwnWrites;
import io.capstan.jepsen.checker.Tally;
import io.capstan.jepsen.checker.linear.Bounds;
import io.capstan.jepsen.checker.model.Specs;
import io.capstan.jepsen.history.History;
import io.capstan.jepsen.history.Operation;
import java.util.List;
import java.util.Map;

/** The checks for grow-only counters. */
final class CounterJudge {
  private CounterJudge() {}

  static Judgement judge(LaneHistory lane, Bounds bounds) {
    LaneFindings findings = new LaneFindings(lane, bounds);
    History readable = findings.withoutUnparsable(lane.history(), CounterJudge::isNumber);
    History history = HistoryTransforms.emptyAs("0", readable);
    findings.checkOrdering(history, Specs.named("counter", null));
    List<Operation> operations = history.operations();
    List<Operation> finalReads = lane.lastReads(operations);
    findings.put(Guarantee.CONVERGENCE, Convergence.of(finalReads, value -> value));
    findings.put(Guarantee.MONOTONIC_READS, MonotonicReads.ofCounters(operations));
    if (lane.lane().merges()) {
      findings.put(Guarantee.READ_YOUR_WRITES, OwnWrites.ofCounters(operations));
    }
    checkTotals(operations, finalReads, findings);
    return findings.judgement();
  }

  private static boolean isNumber(String value) {
    try {
      long unused = Long.parseLong(value);
      return true;
    } catch (NumberFormatException e) {
      return false;
    }
  }

  private static void checkTotals(
      List<Operation> operations, List<Operation> finalReads, LaneFindings findings) {
    Map<String, CounterChecker> counters = CounterChecker.byKey(operations);
    Tally lost = new Tally("last reads of counters");
    Tally duplicates = new Tally("last reads of counters");
    for (Operation read : finalReads) {
      CounterChecker counter = counters.get(read.invoke().key());
      if (counter != null) {
        long value = Long.parseLong(String.valueOf(read.end().value()));
        String example = read + ": " + counter.reason(value);
        lost.record(counter.isBelowMinimum(value), example);
        duplicates.record(counter.isAboveMaximum(value), example);
      }
    }
    findings.put(Guarantee.NO_LOST_WRITES, lost.verdict());
    findings.put(Guarantee.NO_DUPLICATES, duplicates.verdict());
  }
}
