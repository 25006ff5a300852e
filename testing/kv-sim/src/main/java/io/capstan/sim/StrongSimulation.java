package io.capstan.sim;

import io.capstan.client.shell.output.Table;
import io.capstan.server.node.Substitutes;
import io.capstan.sim.strong.StrongOutcome;
import io.capstan.sim.strong.StrongPlan;
import io.capstan.sim.strong.StrongRun;
import io.capstan.sim.strong.model.Count;
import io.capstan.util.JsonWriter;
import java.io.PrintStream;
import java.util.EnumMap;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The runs of STRONG keyspaces, and their coverage. */
final class StrongSimulation implements Simulation {
  private final Map<Count, Long> totals = new EnumMap<>(Count.class);
  private final Map<Count, Long> seeds = new EnumMap<>(Count.class);
  private final @Nullable Consumer<String> trace;

  /**
   * Creates a simulation. With a trace, it shrinks no run, so that the violation is the traced one.
   */
  StrongSimulation(@Nullable Consumer<String> trace) {
    this.trace = trace;
  }

  @Override
  public Run run(long seed) {
    StrongOutcome outcome = StrongRun.of(StrongPlan.of(seed), Substitutes.NONE, trace);
    return new Run(
        seed,
        outcome.violation().isPresent(),
        outcome.simulated(),
        () -> outcome.counts().forEach(this::add));
  }

  private void add(Count event, long times) {
    totals.merge(event, times, Long::sum);
    seeds.merge(event, 1L, Long::sum);
  }

  @Override
  public Counterexample shrink(long seed) {
    StrongPlan plan = StrongPlan.of(seed);
    var least =
        trace != null
            ? plan.steps()
            : Shrinker.of(plan.steps(), steps -> violation(plan.with(steps)).isPresent());
    return new Counterexample(violation(plan.with(least)).orElseThrow(), plan.nodes(), least);
  }

  private static Optional<String> violation(StrongPlan plan) {
    return StrongRun.of(plan, Substitutes.NONE, null).violation();
  }

  /** Every run ends with a transaction that reads all rows, or with a violation. */
  @Override
  public boolean hasCheckedReads() {
    return true;
  }

  @Override
  public void printCoverage(PrintStream out) {
    Table table = new Table("event", "times", "seeds");
    for (Count event : Count.values()) {
      table.row(
          event.field().replace('_', ' '),
          totals.getOrDefault(event, 0L),
          seeds.getOrDefault(event, 0L));
    }
    table.print(out);
  }

  @Override
  public void writeCoverage(JsonWriter json) {
    json.object(
        "counts",
        fields ->
            Stream.of(Count.values())
                .forEach(event ->
                    fields.field(event.field(), totals.getOrDefault(event, 0L).longValue())));
  }
}
