package io.capstan.jepsen.analyze;

import io.capstan.client.shell.CommandFailed;
import io.capstan.client.shell.Terminal;
import io.capstan.jepsen.checker.Verdict;
import io.capstan.jepsen.checker.linear.Bounds;
import io.capstan.jepsen.checker.shrink.Shrink;
import io.capstan.jepsen.report.WitnessText;
import io.capstan.jepsen.run.Harness;
import io.capstan.jepsen.run.Plan;
import io.capstan.jepsen.run.RunDirectory;
import io.capstan.jepsen.run.RunResult;
import io.capstan.jepsen.run.ScheduleShrink;
import io.capstan.jepsen.run.StoredRun;
import io.capstan.runtime.Ticker;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The {@code kv jepsen shrink} command, which reduces an invalid run to a small counterexample. */
@Command(
    name = "shrink",
    description = {
      "Minimizes an INVALID run by removing what is not needed to violate the guarantee:"
          + " operations from its history and, with --runs, faults from its schedule."
    },
    exitCodeListHeading = "%nExit codes:%n",
    exitCodeList = {
      "1:the run is INVALID, and the minimized result was printed",
      "2:invalid command line or run files, or the run is not INVALID",
    },
    footer = {
      "%nExamples:",
      "  kv jepsen shrink jepsen-runs/latest",
      "  kv jepsen shrink jepsen-runs/latest --lane eventual-one --guarantee monotonic-reads",
      "  kv jepsen shrink jepsen-runs/latest --runs 10",
      "%nThe remaining operations are printed and saved in the run directory as witness.jsonl, or",
      "under the next free name. With --runs, the plan is rerun with fewer faults, then with"
          + " shorter",
      "ones, each time in a new directory under --out. The smallest plan that violates the same",
      "guarantee on the same lane is saved as shrunk-plan.json. Use the same --timeout and",
      "--server-faults as the original run. Runs are not deterministic: a smaller schedule that",
      "passed once may still fail.",
    })
final class ShrinkCommand implements Callable<Integer> {
  private static final int TRIES_MAX = 5_000;

  private final Terminal terminal;

  @Mixin private StoreFlags store = new StoreFlags();

  @Parameters(paramLabel = "RUN", description = "A run directory.")
  private Path directory = Path.of("");

  @Option(names = "--lane", description = "The lane. Default: the first with a violation.")
  private @Nullable String lane;

  @Option(
      names = "--guarantee",
      description = "The guarantee, such as linearizable. Default: the strongest one violated.")
  private @Nullable String guarantee;

  @Option(
      names = "--runs",
      paramLabel = "N",
      defaultValue = "0",
      description =
          "Maximum number of reruns to shrink the fault schedule. Default: ${DEFAULT-VALUE}.")
  private int runs;

  ShrinkCommand(Terminal terminal) {
    this.terminal = terminal;
  }

  @Override
  public Integer call() {
    if (runs < 0) {
      throw CommandFailed.usage("--runs is " + runs, "specify 0 or more");
    }
    // Resolve symbolic links now, because a new run would redirect a link such as "latest".
    RunDirectory files = new RunDirectory(realPath(RunFiles.directory(directory).root()));
    StoredRun run = RunFiles.read(files);
    Bounds bounds =
        Bounds.within(Runtime.getRuntime().maxMemory(), Harness.JUDGING_MAX, Ticker.system());
    RunResult result = run.result(bounds);
    ViolatedGuarantee violation = selectViolation(result);
    try {
      shrinkHistory(violation, run, result, bounds, files);
      if (runs > 0) {
        shrinkSchedule(violation, run, files);
      }
    } catch (IOException e) {
      throw CommandFailed.usage(
          "cannot save the result: " + e, "make " + files.root() + " writable");
    }
    return Exits.of(Verdict.Kind.INVALID);
  }

  private static Path realPath(Path path) {
    try {
      return path.toRealPath();
    } catch (IOException e) {
      throw CommandFailed.usage("cannot read " + path + ": " + e, "specify a run directory");
    }
  }

  private ViolatedGuarantee selectViolation(RunResult result) {
    List<ViolatedGuarantee> all = ViolatedGuarantee.of(result);
    if (all.isEmpty()) {
      throw CommandFailed.usage(
          "the run is %s: no guarantee was violated, so there is nothing to shrink"
              .formatted(result.verdict().kind()),
          "shrink a run that is INVALID");
    }
    var wanted = Optional.ofNullable(guarantee).map(GuaranteeWord::of);
    return all.stream()
        .filter(one -> lane == null || one.lane().name().equals(lane))
        .filter(one -> wanted.isEmpty() || wanted.get() == one.guarantee())
        .findFirst()
        .orElseThrow(() ->
            CommandFailed.usage(
                "no violation matches --lane and --guarantee",
                "the violations are: "
                    + all.stream()
                        .map(ViolatedGuarantee::toString)
                        .collect(Collectors.joining("; "))));
  }

  private void shrinkHistory(
      ViolatedGuarantee violation,
      StoredRun run,
      RunResult result,
      Bounds bounds,
      RunDirectory files)
      throws IOException {
    int all = violation.operations(run);
    terminal.say("shrinking %d operations; %s".formatted(all, violation));
    Shrink.Witness witness = violation.witness(run, bounds, TRIES_MAX);
    Path file = files.writeWitness(witness.history().events());
    terminal.out().println(violation + " is INVALID because of these operations:");
    WitnessText.print(witness.history().operations(), result, terminal.out());
    terminal
        .out()
        .printf(
            "%d of %d operations remain after %d attempts; %s%n",
            witness.operations(),
            all,
            witness.tries(),
            witness.minimal()
                ? "no single operation can be removed"
                : "more attempts might remove more");
    terminal.out().println("Witness: " + file);
  }

  private void shrinkSchedule(ViolatedGuarantee violation, StoredRun run, RunDirectory files)
      throws IOException {
    Plan plan = run.plan().with(RunFiles.stepsToRepeat(run, files));
    Rerun rerun = new Rerun(terminal, store, plan, violation, run.facts().enough(), runs);
    ScheduleShrink.Shrunk shrunk = ScheduleShrink.of(plan.steps(), rerun, runs);
    String tried =
        shrunk.ended()
            ? "all smaller schedules were tried"
            : "not all smaller schedules were tried";
    if (shrunk.steps().equals(plan.steps())) {
      terminal
          .out()
          .printf(
              "No schedule smaller than the original %d faults reproduced the violation in %d runs;"
                  + " %s%n",
              plan.steps().size(), shrunk.runs(), tried);
      return;
    }
    Path file = files.writeShrunkPlan(plan.with(shrunk.steps()));
    terminal
        .out()
        .printf(
            "Reproduced with these faults: %s (%d of %d remain after %d runs; %s)%n",
            Rerun.describe(shrunk.steps()),
            shrunk.steps().size(),
            plan.steps().size(),
            shrunk.runs(),
            tried);
    terminal.out().println("Plan: " + file);
  }
}
