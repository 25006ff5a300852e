package io.capstan.jepsen.lab.scenario;

import io.capstan.jepsen.checker.run.Sufficiency;
import io.capstan.jepsen.lab.LabContext;
import io.capstan.jepsen.lab.LivenessLab;
import io.capstan.jepsen.lab.Outcome;
import io.capstan.jepsen.lab.ResultLine;
import io.capstan.jepsen.lab.Seeds;
import io.capstan.jepsen.run.Plan;
import io.capstan.jepsen.run.RunResult;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Function;

/**
 * A lab whose seeds are jepsen runs against unmodified servers. No run may be INVALID.
 *
 * @param details describes a run in its result line
 */
record FaultLab(
    String name,
    String description,
    Duration typicalDuration,
    Seeds defaultSeeds,
    Plans plans,
    Criteria criteria,
    Function<RunResult, Map<String, String>> details)
    implements LivenessLab {
  private static final int SEEDS_PER_UNKNOWN = 20;

  interface Plans {
    /** Returns the plan for a seed. A brief run has time for only one fault. */
    Plan of(long seed, boolean brief);
  }

  /**
   * The evidence that a full and a brief run need to be VALID.
   *
   * @param toleratesUnknown whether one seed in twenty may be UNKNOWN, because a busy machine can
   *     serve too few requests
   */
  record Criteria(Sufficiency full, Sufficiency brief, boolean toleratesUnknown) {}

  @Override
  public Outcome run(long seed, boolean brief, LabContext context) throws IOException {
    Plan plan = plans.of(seed, brief);
    RunResult result =
        LabRuns.run(plan, List.of(), brief ? criteria.brief() : criteria.full(), context);
    Map<String, String> all = new TreeMap<>(details.apply(result));
    all.put("failures", LabRuns.failures(result));
    boolean asExpected =
        switch (result.verdict().kind()) {
          case VALID -> true;
          case UNKNOWN -> criteria.toleratesUnknown();
          case INVALID -> false;
        };
    return LabRuns.outcome(result, asExpected, all);
  }

  @Override
  public boolean keepsFiles(ResultLine line) {
    return !line.outcome().asExpected() || !line.outcome().verdict().equals("valid");
  }

  @Override
  public List<String> objections(Collection<ResultLine> lines) {
    List<String> objections = new ArrayList<>(LivenessLab.super.objections(lines));
    long unknown =
        lines.stream().filter(line -> line.outcome().verdict().equals("unknown")).count();
    long allowed = Math.max(1, lines.size() / SEEDS_PER_UNKNOWN);
    if (criteria.toleratesUnknown() && unknown > allowed) {
      objections.add("%d seeds unknown, at most %d allowed".formatted(unknown, allowed));
    }
    return objections;
  }
}
