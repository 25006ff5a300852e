package io.capstan.jepsen.run;

import com.fasterxml.jackson.databind.annotation.JsonDeserialize;
import com.fasterxml.jackson.databind.util.StdConverter;
import io.capstan.client.shell.local.RegionLayout;
import io.capstan.client.shell.output.JsonBinding;
import io.capstan.client.shell.output.JsonBinding.Range;
import io.capstan.jepsen.history.MalformedHistoryException;
import io.capstan.jepsen.run.Plan.Step;
import java.io.IOException;
import java.io.Reader;
import java.io.Writer;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** The JSON format of a {@link Plan}. Unknown fields are rejected, because users edit plans. */
public final class PlanFile {
  private static final long DAY_MILLIS = 86_400_000;
  private static final JsonBinding<StoredPlan> JSON =
      new JsonBinding<>(
          StoredPlan.class,
          JsonBinding.asString(RegionLayout.class, RegionLayout::parse, RegionLayout::toString));

  private PlanFile() {}

  public static void write(Plan plan, Writer out) throws IOException {
    RunJson.write(JSON, StoredPlan.of(plan), out);
  }

  /**
   * Parses the format produced by {@link #write}.
   *
   * @throws MalformedHistoryException if the input is malformed; includes the line and column
   */
  public static Plan read(Reader in) throws IOException {
    return RunJson.read(JSON, in).toPlan();
  }

  private record StoredPlan(
      @JsonDeserialize(converter = NonEmpty.class) String target,
      @JsonDeserialize(converter = NonEmpty.class) String backend,
      @JsonDeserialize(converter = NonEmpty.class) String workload,
      @Nullable List<String> lanes,
      @Range(min = 1, max = 100) long nodes,
      @Range(min = 1, max = 1_000) long processes,
      @Range(min = 1, max = 1_000_000) long rate,
      @Range(min = 1, max = DAY_MILLIS) long millis,
      @Nullable Long seed,
      @Nullable List<StoredStep> faults,
      @Nullable RegionLayout regions) {
    static StoredPlan of(Plan plan) {
      return new StoredPlan(
          plan.target(),
          plan.backend(),
          plan.workload(),
          plan.lanes(),
          plan.nodes(),
          plan.processes(),
          plan.ratePerLane(),
          plan.length().toMillis(),
          plan.seed(),
          plan.steps().stream().map(StoredStep::of).toList(),
          plan.regions().orElse(null));
    }

    Plan toPlan() {
      return new Plan(
          target,
          backend,
          workload,
          lanes == null ? List.of() : lanes,
          (int) nodes,
          (int) processes,
          (int) rate,
          Duration.ofMillis(millis),
          seed == null ? 0 : seed,
          faults == null ? List.of() : faults.stream().map(StoredStep::toStep).toList(),
          Optional.ofNullable(regions));
    }
  }

  private record StoredStep(
      @JsonDeserialize(converter = NonEmpty.class) String fault,
      @Range(min = 0, max = DAY_MILLIS) long atMillis,
      @Range(min = 1, max = DAY_MILLIS) long forMillis,
      @Nullable List<String> on) {
    static StoredStep of(Step step) {
      return new StoredStep(
          step.fault(), step.at().toMillis(), step.length().toMillis(), step.on());
    }

    Step toStep() {
      List<String> targets = on == null ? List.of() : on;
      return new Step(fault, Duration.ofMillis(atMillis), Duration.ofMillis(forMillis), targets);
    }
  }

  private static final class NonEmpty extends StdConverter<String, String> {
    @Override
    public String convert(String name) {
      if (name.isEmpty()) {
        throw new IllegalArgumentException("must not be empty");
      }
      return name;
    }
  }
}
