package io.capstan.jepsen.analyze;

import io.capstan.client.shell.Terminal;
import io.capstan.jepsen.checker.run.Sufficiency;
import io.capstan.jepsen.report.Report;
import io.capstan.jepsen.report.TextReport;
import io.capstan.jepsen.run.Plan;
import io.capstan.jepsen.run.RunResult;
import io.capstan.jepsen.workload.Guarantee;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Options shared by the commands that execute a plan and print its result. */
final class RunFlags {
  @Mixin private StoreFlags store = new StoreFlags();
  @Mixin private LivenessFlag liveness = new LivenessFlag();

  @Option(
      names = "--promise",
      split = ",",
      paramLabel = "GUARANTEE",
      description = "Overrides the promised guarantees, for example linearizable.")
  private List<String> promised = new ArrayList<>();

  @Option(
      names = "--min-ok",
      paramLabel = "N",
      defaultValue = "2000",
      description = "A lane with fewer served requests is UNKNOWN. Default: ${DEFAULT-VALUE}.")
  private int minOk = 2000;

  @Option(
      names = "--min-ok-under-fault",
      paramLabel = "N",
      defaultValue = "200",
      description =
          "Like --min-ok, for requests in flight during a fault. Default: ${DEFAULT-VALUE}.")
  private int minOkUnderFault = 200;

  @Option(names = "--json", description = "Prints the result as one JSON object.")
  private boolean json;

  /** Returns the directory in which runs are stored. */
  Path out() {
    return store.out();
  }

  /** Returns the evidence that each lane needs for a verdict. */
  Sufficiency sufficiency() {
    return new Sufficiency(minOk, minOkUnderFault, 1);
  }

  /** Executes a plan, prints the result and returns the exit code. */
  int run(Terminal terminal, Plan plan, boolean needsVerdict) {
    StoreFlags.CompletedRun completed =
        store.execute(
            terminal,
            plan,
            promised.isEmpty() ? Optional.empty() : Optional.of(guarantees()),
            sufficiency(),
            needsVerdict);
    RunResult result = completed.result();
    if (json) {
      terminal.out().print(Report.json(result, completed.replayCommand()));
    } else {
      TextReport.print(result, terminal.out(), terminal.colours());
      terminal.out().println("Report: " + completed.directory().root().resolve(Report.PAGE));
    }
    return liveness.exitCode(result, terminal);
  }

  private Set<Guarantee> guarantees() {
    Set<Guarantee> guarantees = EnumSet.noneOf(Guarantee.class);
    promised.forEach(word -> guarantees.add(GuaranteeWord.of(word)));
    return guarantees;
  }
}
