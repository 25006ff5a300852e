package io.capstan.jepsen.run;

import io.capstan.jepsen.checker.linear.Bounds;
import io.capstan.jepsen.checker.liveness.Noise;
import io.capstan.jepsen.workload.Workloads;
import java.util.List;
import java.util.Optional;

/**
 * A completed run, with all data needed to compute its verdicts.
 *
 * @param noise empty for a run of release 4 or earlier
 */
public record StoredRun(Plan plan, Facts facts, Run.Recorded recorded, Optional<Noise> noise) {
  public Judge judge(Bounds bounds) {
    return new Judge(plan, Workloads.named(plan.workload()), facts.lanes(), facts.enough(), bounds);
  }

  public RunResult result(Bounds bounds) {
    List<RunResult.LaneResult> lanes = judge(bounds).judge(recorded);
    return new RunResult(
        Judge.overall(lanes),
        LivenessResult.of(plan, facts, noise, lanes),
        plan,
        facts.version(),
        facts.begun(),
        facts.nodes(),
        facts.injections(),
        facts.outcomes().stream().flatMap(outcome -> outcome.links().stream()).toList(),
        lanes);
  }
}
