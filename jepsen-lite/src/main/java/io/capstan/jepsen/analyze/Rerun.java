package io.capstan.jepsen.analyze;

import io.capstan.client.shell.Terminal;
import io.capstan.jepsen.checker.run.Sufficiency;
import io.capstan.jepsen.run.Plan;
import io.capstan.jepsen.run.RunResult;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/** A predicate that reruns a plan with other faults and tests whether a violation recurs. */
final class Rerun implements Predicate<List<Plan.Step>> {
  private final Terminal terminal;
  private final StoreFlags store;
  private final Plan plan;
  private final ViolatedGuarantee violation;
  private final Sufficiency sufficiency;
  private final int runs;
  private int runCount;

  /**
   * Creates the predicate.
   *
   * @param plan the plan whose faults are replaced
   * @param runs the maximum number of runs, used in progress messages
   */
  Rerun(
      Terminal terminal,
      StoreFlags store,
      Plan plan,
      ViolatedGuarantee violation,
      Sufficiency sufficiency,
      int runs) {
    this.terminal = terminal;
    this.store = store;
    this.plan = plan;
    this.violation = violation;
    this.sufficiency = sufficiency;
    this.runs = runs;
  }

  @Override
  public boolean test(List<Plan.Step> steps) {
    runCount++;
    terminal.say("run %d of at most %d: %s".formatted(runCount, runs, describe(steps)));
    RunResult result =
        store
            .execute(
                terminal,
                plan.with(steps),
                Optional.of(violation.lane().promised()),
                sufficiency,
                /* needsVerdict= */ false)
            .result();
    boolean reproduced = violation.isBrokenIn(result);
    terminal.say(reproduced ? "reproduced: " + violation : "not reproduced: " + violation);
    return reproduced;
  }

  /** Returns a human-readable description of a fault schedule. */
  static String describe(List<Plan.Step> steps) {
    return steps.isEmpty()
        ? "no fault"
        : steps.stream()
            .map(step ->
                "%s at %.1f s for %.1f s"
                    .formatted(
                        step.fault(), step.at().toMillis() / 1e3, step.length().toMillis() / 1e3))
            .collect(Collectors.joining(", "));
  }
}
