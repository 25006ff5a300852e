package io.capstan.sim;

import io.capstan.client.shell.output.Table;
import io.capstan.server.node.Substitutes;
import io.capstan.sim.conversion.ConversionOutcome;
import io.capstan.sim.conversion.ConversionPlan;
import io.capstan.sim.conversion.ConversionStep;
import io.capstan.sim.conversion.ConvertingRun;
import io.capstan.sim.conversion.Interruption;
import io.capstan.sim.conversion.Occurrence;
import io.capstan.util.JsonWriter;
import java.io.PrintStream;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The runs of conversions, and their coverage. */
final class ConversionSimulation implements Simulation {
  private final Map<Occurrence, Long> totals = new EnumMap<>(Occurrence.class);
  private final Map<Occurrence, Long> seeds = new EnumMap<>(Occurrence.class);
  private final Map<List<?>, Long> interrupted = new HashMap<>();
  private final @Nullable Consumer<String> trace;

  /**
   * Creates a simulation. With a trace, it shrinks no run, so that the violation is the traced one.
   */
  ConversionSimulation(@Nullable Consumer<String> trace) {
    this.trace = trace;
  }

  @Override
  public Run run(long seed) {
    ConversionOutcome outcome = ConvertingRun.of(ConversionPlan.of(seed), Substitutes.NONE, trace);
    return new Run(seed, outcome.violation().isPresent(), outcome.simulated(), () -> add(outcome));
  }

  private void add(ConversionOutcome outcome) {
    outcome
        .counts()
        .forEach((event, times) -> {
          totals.merge(event, times, Long::sum);
          seeds.merge(event, 1L, Long::sum);
        });
    outcome
        .interruptions()
        .forEach((step, faults) ->
            faults.forEach(fault -> interrupted.merge(List.of(step, fault), 1L, Long::sum)));
  }

  @Override
  public Counterexample shrink(long seed) {
    ConversionPlan plan = ConversionPlan.of(seed);
    var least =
        trace != null
            ? plan.steps()
            : Shrinker.of(plan.steps(), steps -> violation(plan.with(steps)).isPresent());
    return new Counterexample(violation(plan.with(least)).orElseThrow(), plan.nodes(), least);
  }

  private static Optional<String> violation(ConversionPlan plan) {
    return ConvertingRun.of(plan, Substitutes.NONE, null).violation();
  }

  /** Every run ends with a scan of all rows, or with a violation. */
  @Override
  public boolean hasCheckedReads() {
    return true;
  }

  @Override
  public void printCoverage(PrintStream out) {
    Table events = new Table("event", "times", "seeds");
    for (Occurrence event : Occurrence.values()) {
      events.row(words(event), totals.getOrDefault(event, 0L), seeds.getOrDefault(event, 0L));
    }
    events.print(out);
    out.println();
    Table faults =
        new Table(
            Stream.concat(
                    Stream.of("seeds with a fault at"),
                    Stream.of(Interruption.values()).map(ConversionSimulation::words))
                .toArray(String[]::new));
    for (ConversionStep step : ConversionStep.values()) {
      faults.row(
          Stream.concat(
                  Stream.of(words(step)),
                  Stream.of(Interruption.values()).map(fault -> seedsWith(fault, step)))
              .toArray());
    }
    faults.print(out);
  }

  @Override
  public void writeCoverage(JsonWriter json) {
    json.object(
        "counts",
        fields ->
            Stream.of(Occurrence.values())
                .forEach(event ->
                    fields.field(field(event), totals.getOrDefault(event, 0L).longValue())));
    for (ConversionStep step : ConversionStep.values()) {
      json.object(
          field(step),
          fields ->
              Stream.of(Interruption.values())
                  .forEach(fault -> fields.field(field(fault), seedsWith(fault, step))));
    }
  }

  private long seedsWith(Interruption fault, ConversionStep step) {
    return interrupted.getOrDefault(List.of(step, fault), 0L);
  }

  private static String field(Enum<?> constant) {
    return constant.name().toLowerCase(Locale.ROOT);
  }

  private static String words(Enum<?> constant) {
    return field(constant).replace('_', ' ');
  }
}
