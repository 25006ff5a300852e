package io.capstan.jepsen.analyze;

import io.capstan.jepsen.checker.Verdict;
import io.capstan.jepsen.checker.linear.Bounds;
import io.capstan.jepsen.checker.shrink.Shrink;
import io.capstan.jepsen.history.History;
import io.capstan.jepsen.run.Judge;
import io.capstan.jepsen.run.RunResult;
import io.capstan.jepsen.run.RunResult.LaneResult;
import io.capstan.jepsen.run.StoredRun;
import io.capstan.jepsen.workload.Guarantee;
import io.capstan.jepsen.workload.Judgement;
import io.capstan.jepsen.workload.Lane;
import io.capstan.jepsen.workload.LaneHistory;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/** A guarantee that a lane promises and that a run violated. */
record ViolatedGuarantee(Lane lane, Guarantee guarantee) {
  /** Returns all violations of a run, in lane order and with the strongest guarantee first. */
  static List<ViolatedGuarantee> of(RunResult result) {
    List<ViolatedGuarantee> violations = new ArrayList<>();
    for (LaneResult one : result.lanes()) {
      Arrays.stream(Guarantee.values())
          .filter(one.lane().promised()::contains)
          .filter(guarantee -> isBroken(one.judgement(), guarantee))
          .forEach(guarantee -> violations.add(new ViolatedGuarantee(one.lane(), guarantee)));
    }
    return violations;
  }

  /** Returns true if the given run violates the same guarantee on the same lane. */
  boolean isBrokenIn(RunResult result) {
    return result.lanes().stream()
        .filter(one -> one.lane().name().equals(lane.name()))
        .anyMatch(one -> isBroken(one.judgement(), guarantee));
  }

  /** Shrinks the run's history to a subset that still violates the guarantee. */
  Shrink.Witness witness(StoredRun run, Bounds bounds, int triesMax) {
    Judge judge = run.judge(bounds);
    LaneHistory full = Judge.history(run.recorded(), lane);
    return Shrink.of(full.history(), part -> isBrokenBy(full.subhistory(part), judge), triesMax);
  }

  private boolean isBrokenBy(LaneHistory part, Judge judge) {
    return isBroken(judge.workload().judge(part, judge.bounds()), guarantee);
  }

  int operations(StoredRun run) {
    History history = Judge.history(run.recorded(), lane).history();
    return history.operations().size();
  }

  private static boolean isBroken(Judgement judgement, Guarantee guarantee) {
    return judgement.verdict(guarantee).map(Verdict::kind).stream()
        .anyMatch(kind -> kind == Verdict.Kind.INVALID);
  }

  @Override
  public String toString() {
    return "lane " + lane.name() + ": " + guarantee.word();
  }
}
