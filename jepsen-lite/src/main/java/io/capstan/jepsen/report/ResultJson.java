package io.capstan.jepsen.report;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.capstan.jepsen.checker.Verdict;
import io.capstan.jepsen.checker.liveness.Liveness;
import io.capstan.jepsen.checker.liveness.Noise;
import io.capstan.jepsen.checker.liveness.Stall;
import io.capstan.jepsen.nemesis.Injection;
import io.capstan.jepsen.nemesis.Nemesis.LinkTimes;
import io.capstan.jepsen.network.Link;
import io.capstan.jepsen.run.LivenessResult;
import io.capstan.jepsen.run.Plan;
import io.capstan.jepsen.run.RunResult;
import java.util.OptionalLong;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/** A run's result as a JSON object. Times are in milliseconds since the start of the run. */
final class ResultJson {
  private static final int FORMAT = 1;

  private final RunResult result;
  private final String replay;
  private final RunClock clock;

  ResultJson(RunResult result, String replay) {
    this.result = result;
    this.replay = replay;
    this.clock = RunClock.of(result);
  }

  ObjectNode build() {
    ObjectNode json = JsonNodeFactory.instance.objectNode().put("format", FORMAT);
    putVerdict(json, result.verdict())
        .put("version", result.version())
        .put("begun", result.begun().toString())
        .put("replay", replay)
        .put("duration_ms", clock.seconds() * 1000)
        .putPOJO("nodes", result.nodes());
    putLiveness(json.putObject("liveness"), result.liveness());
    putPlan(json.putObject("plan"), result.plan());
    ArrayNode faults = json.putArray("faults");
    result.injections().forEach(fault -> putFault(faults.addObject(), fault));
    ArrayNode links = json.putArray("links");
    result.links().forEach(link -> putLink(links.addObject(), link));
    ArrayNode lanes = json.putArray("lanes");
    LaneFacts.of(result).forEach(lane -> new LaneJson(lane, clock).write(lanes.addObject()));
    return json;
  }

  /** Returns the object with the field {@code noise}, if the run measured it. */
  ObjectNode buildWithNoise() {
    ObjectNode json = build();
    result.liveness().noise().ifPresent(noise -> putNoise(json.putObject("noise"), noise));
    return json;
  }

  private void putNoise(ObjectNode json, Noise noise) {
    json.put("deserves_rerun", result.deservesRerun())
        .put("host_lag_ms", Numbers.millis(noise.hostLag()))
        .put("proxy_lag_ms", noise.proxyLag().map(Numbers::millis).orElse(null))
        .put("pressure_percent", noise.pressurePercent().orElse(null))
        .put("steal_percent", noise.stealPercent().orElse(null));
    ArrayNode stalls = json.putArray("stalls");
    for (Stall stall : noise.stalls()) {
      stalls
          .addObject()
          .put("source", stall.source().word())
          .put("from_ms", millis(OptionalLong.of(stall.fromNanos())))
          .put("until_ms", millis(OptionalLong.of(stall.untilNanos())));
    }
  }

  static ObjectNode putVerdict(ObjectNode json, Verdict verdict) {
    return json.put("verdict", Marks.word(verdict.kind())).put("reason", verdict.reason());
  }

  private static void putLiveness(ObjectNode json, LivenessResult liveness) {
    putVerdict(json, liveness.verdict())
        .put("bound_ms", Numbers.millis(Liveness.BOUND))
        .putPOJO("exits", liveness.exits());
    ArrayNode lanes = json.putArray("lanes");
    liveness
        .lanes()
        .forEach((name, lane) ->
            putVerdict(lanes.addObject().put("name", name), lane.verdict())
                .put("longest_outage_ms", Numbers.millis(lane.longestOutage())));
  }

  private static void putPlan(ObjectNode json, Plan plan) {
    json.put("target", plan.target())
        .put("backend", plan.backend())
        .put("workload", plan.workload())
        .putPOJO("lanes", plan.lanes())
        .put("nodes", plan.nodes())
        .put("processes", plan.processes())
        .put("rate_per_lane", plan.ratePerLane())
        .put("length_ms", Numbers.millis(plan.length()))
        .put("seed", plan.seed());
    plan.regions().ifPresent(layout -> json.put("regions", layout.toString()));
    ArrayNode steps = json.putArray("steps");
    for (Plan.Step step : plan.steps()) {
      steps
          .addObject()
          .put("fault", step.fault())
          .put("at_ms", Numbers.millis(step.at()))
          .put("length_ms", Numbers.millis(step.length()))
          .putPOJO("on", step.on());
    }
  }

  private void putFault(ObjectNode json, Injection fault) {
    json.put("fault", fault.fault())
        .put("what", fault.what())
        .putPOJO("links", fault.links().stream().map(Link::toString).sorted().toList())
        .putPOJO("nodes", new TreeSet<>(fault.nodes()))
        .putPOJO("sides", fault.sides().stream().map(TreeSet::new).toList())
        .put("injected_ms", millis(OptionalLong.of(fault.injectedNanos())))
        .put("bit_ms", millis(fault.bitNanos()))
        .put("ended_ms", millis(OptionalLong.of(fault.endedNanos())))
        .put("healed_ms", millis(fault.healedNanos()))
        .put("leader_before", fault.leaderBefore().orElse(null))
        .put("leader_after", fault.leaderAfter().orElse(null))
        .put("evidence", fault.evidence());
  }

  private void putLink(ObjectNode json, LinkTimes link) {
    json.put("fault", link.injection())
        .put("from", link.link().from())
        .put("to", link.link().to())
        .put("bit_ms", millis(link.bitNanos()))
        .put("healed_ms", millis(link.healedNanos()));
  }

  private @Nullable Double millis(OptionalLong nanos) {
    return nanos.isPresent() ? Numbers.millis(nanos.getAsLong() - clock.originNanos()) : null;
  }
}
