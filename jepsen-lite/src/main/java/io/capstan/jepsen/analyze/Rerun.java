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
  private final ViolatedGuarantee broken;
  private final Sufficiency enough;
  private final int runs;
  private int made;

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
      ViolatedGuarantee broken,
      Sufficiency enough,
      int runs) {
    this.terminal = terminal;
    this.store = store;
    this.plan = plan;
    this.broken = broken;
    this.enough = enough;
    this.runs = runs;
  }

  @Override
  public boolean test(List<Plan.Step> steps) {
    made++;
    terminal.say("run %d of at most %d: %s".formatted(made, runs, words(steps)));
    RunResult result =
        store
            .execute(
                terminal,
                plan.with(steps),
                Optional.of(broken.lane().promised()),
                enough,
                /* needsVerdict= */ false)
            .result();
    boolean again = broken.isBrokenIn(result);
    terminal.say(again ? "reproduced: " + broken : "not reproduced: " + broken);
    return again;
  }

  /** Returns a human-readable description of a fault schedule. */
  static String words(List<Plan.Step> steps) {
    return steps.isEmpty()
        ? "no fault"
        : steps.stream()
            .map(
                step ->
                    "%s at %.1f s for %.1f s"
                        .formatted(
                            step.fault(),
                            step.at().toMillis() / 1e3,
                            step.length().toMillis() / 1e3))
            .collect(Collectors.joining(", "));
  }
}
