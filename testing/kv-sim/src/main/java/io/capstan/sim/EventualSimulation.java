package io.capstan.sim;

import io.capstan.server.node.Substitutes;
import io.capstan.util.JsonWriter;
import java.io.PrintStream;
import java.util.List;

/** The runs of EVENTUAL keyspaces, and their coverage. */
final class EventualSimulation implements Simulation {
  private final CoverageTable coverage = new CoverageTable();
  private final boolean hasRegions;
  private long reads;

  EventualSimulation(boolean hasRegions) {
    this.hasRegions = hasRegions;
  }

  @Override
  public Run run(long seed) {
    Outcome outcome = run(Plan.of(seed, hasRegions));
    return new Run(seed, outcome.violation().isPresent(), outcome.simulated(), () -> add(outcome));
  }

  private static Outcome run(Plan plan) {
    return new SimulatedCluster(plan, Substitutes.NONE).run();
  }

  private void add(Outcome outcome) {
    coverage.add(outcome);
    reads += outcome.reads().values().stream().mapToLong(Long::longValue).sum();
  }

  @Override
  public Counterexample shrink(long seed) {
    Plan plan = Plan.of(seed, hasRegions);
    List<Step> least =
        Shrinker.of(plan.steps(), steps -> run(plan.with(steps)).violation().isPresent());
    return new Counterexample(run(plan.with(least)).violation().orElseThrow(), plan.nodes(), least);
  }

  @Override
  public boolean hasCheckedReads() {
    return reads > 0;
  }

  @Override
  public void printCoverage(PrintStream out) {
    coverage.print(out);
  }

  @Override
  public void writeCoverage(JsonWriter json) {
    json.object("percent_of_seeds", coverage::write);
  }
}
