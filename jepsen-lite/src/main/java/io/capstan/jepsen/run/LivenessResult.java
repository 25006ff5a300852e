package io.capstan.jepsen.run;

import io.capstan.jepsen.checker.Verdict;
import io.capstan.jepsen.checker.liveness.Liveness;
import io.capstan.jepsen.checker.liveness.LivenessVerdict;
import io.capstan.jepsen.checker.liveness.Noise;
import io.capstan.jepsen.checker.liveness.Stall;
import io.capstan.jepsen.history.Operation;
import io.capstan.jepsen.nemesis.Injection;
import io.capstan.jepsen.nemesis.StallFault;
import io.capstan.jepsen.store.capstan.CapstanTarget;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * The liveness verdict of a run, which is independent of its safety verdict.
 *
 * @param lanes the results by lane name, in plan order
 * @param exits a description of each exit of a node that the harness did not cause
 * @param noise empty for a run of release 4 or earlier
 */
public record LivenessResult(
    LivenessVerdict finding,
    Map<String, Liveness.Result> lanes,
    List<String> exits,
    Optional<Noise> noise) {
  static LivenessResult of(
      Plan plan, Facts facts, Optional<Noise> noise, List<RunResult.LaneResult> lanes) {
    List<Stall> stalls = noise.map(Noise::stalls).orElse(List.of());
    Map<String, Liveness.Result> results = new LinkedHashMap<>();
    lanes.forEach(lane -> results.put(lane.lane().name(), check(plan, facts, stalls, lane)));
    List<String> exits = facts.liveness().map(LivenessFacts::exits).orElse(List.of());
    List<LivenessVerdict> verdicts = new ArrayList<>();
    verdicts.add(LivenessVerdict.of(Verdict.Kind.VALID, summary(facts)));
    exits.forEach(exit -> verdicts.add(LivenessVerdict.of(Verdict.Kind.INVALID, exit)));
    results.forEach(
        (lane, result) -> verdicts.add(result.finding().prefixedWith("lane " + lane + ": ")));
    missingEvidence(facts)
        .ifPresent(why -> verdicts.add(LivenessVerdict.of(Verdict.Kind.UNKNOWN, why)));
    return new LivenessResult(
        LivenessVerdict.worst(verdicts), Collections.unmodifiableMap(results), exits, noise);
  }

  public Verdict verdict() {
    return finding.verdict();
  }

  private static Liveness.Result check(
      Plan plan, Facts facts, List<Stall> stalls, RunResult.LaneResult lane) {
    List<Operation> load =
        lane.operations().stream()
            .filter(one -> one.invoke().nanos() < facts.quietNanos())
            .toList();
    long from = load.stream().mapToLong(one -> one.invoke().nanos()).min().orElse(0);
    boolean failsOver =
        plan.target().equals(CapstanTarget.NAME) && CapstanTarget.failsOver(lane.lane());
    Duration timeout = facts.liveness().map(LivenessFacts::timeout).orElse(Duration.ZERO);
    FaultPhases phases = new FaultPhases(Set.copyOf(facts.nodes()), failsOver, timeout);
    if (plan.regions().isPresent()) {
      return new RegionalLiveness(plan.regions().get(), phases, stalls)
          .check(lane.lane(), load, facts.injections(), from, facts.quietNanos());
    }
    return Liveness.check(load, phases.of(facts.injections(), from, facts.quietNanos()), stalls);
  }

  private static String summary(Facts facts) {
    long lasting =
        facts.injections().stream()
            .filter(fault ->
                fault.endedNanos() - fault.injectedNanos()
                    > FaultPhases.bound(fault.fault()).toNanos())
            .count();
    boolean slow =
        facts.injections().stream()
            .anyMatch(fault -> !FaultPhases.bound(fault.fault()).equals(Liveness.BOUND));
    return "a healthy majority served every lane within %d s%s, and no node exited; %d of %d faults outlasted the bound"
        .formatted(
            Liveness.BOUND.toSeconds(),
            slow
                ? " (%d s with all disks slow)".formatted(StallFault.SLOW_REQUEST_MAX.toSeconds())
                : "",
            lasting,
            facts.injections().size());
  }

  private static Optional<String> missingEvidence(Facts facts) {
    if (facts.liveness().isEmpty()) {
      return Optional.of("this run did not record whether nodes exited");
    }
    Duration timeout = facts.liveness().get().timeout();
    for (Injection fault : facts.injections()) {
      Duration bound = FaultPhases.bound(fault.fault());
      if (fault.bitNanos().isEmpty() || fault.healedNanos().isEmpty()) {
        return Optional.of(fault.fault() + " was not observed to take effect and to heal");
      } else if (!bound.equals(Liveness.BOUND) && timeout.compareTo(bound) < 0) {
        return Optional.of(
            "%s needs a --timeout of %d s".formatted(fault.fault(), bound.toSeconds()));
      }
    }
    return Optional.empty();
  }
}
