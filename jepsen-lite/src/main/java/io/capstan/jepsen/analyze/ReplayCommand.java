package io.capstan.jepsen.analyze;

import io.capstan.client.shell.Terminal;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** The {@code kv jepsen replay} command, which runs a stored plan again. */
@Command(
    name = "replay",
    description = {
      "Runs a plan again and checks the new history.",
      "A seed selects the plan of the latest run under --out with that seed."
    },
    exitCodeListHeading = "%nExit codes:%n",
    exitCodeList = {
      "0:VALID: every guarantee held",
      "1:INVALID: a guarantee was violated",
      "2:invalid command line or plan, or a fault is not supported here",
      "4:UNKNOWN: too few operations, or a checker limit was reached",
    },
    footer = {
      "%nExamples:",
      "  kv jepsen replay jepsen-runs/latest/plan.json   chooses the fault targets again",
      "  kv jepsen replay jepsen-runs/latest/done.json   targets the same nodes and links",
      "  kv jepsen replay 1                              the latest run with seed 1",
      "%nProcess and network timing is not deterministic:",
      "the same plan sends the same requests, but may get different responses."
    })
final class ReplayCommand implements Callable<Integer> {
  private final Terminal terminal;

  @Mixin private RunFlags flags = new RunFlags();

  @Parameters(
      paramLabel = "SEED|PLAN",
      description = "A plan, such as plan.json of a run, or a seed.")
  private String what = "";

  ReplayCommand(Terminal terminal) {
    this.terminal = terminal;
  }

  @Override
  public Integer call() {
    return flags.run(terminal, RunFiles.readPlan(planFile()), /* needsVerdict= */ false);
  }

  private Path planFile() {
    Path file = Path.of(what);
    return what.matches("\\d{1,18}") && !Files.exists(file)
        ? RunFiles.newest(flags.out(), Long.parseLong(what)).plan()
        : file;
  }
}
