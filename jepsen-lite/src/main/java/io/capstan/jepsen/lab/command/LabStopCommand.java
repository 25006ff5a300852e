package io.capstan.jepsen.lab.command;

import io.capstan.client.shell.Exit;
import io.capstan.client.shell.Terminal;
import io.capstan.jepsen.cluster.Await;
import io.capstan.jepsen.lab.Installation;
import io.capstan.jepsen.lab.LabFiles;
import io.capstan.jepsen.lab.LabProcess;
import io.capstan.util.JsonWriter;
import java.util.Optional;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The {@code kv lab stop} command. */
@Command(
    name = "stop",
    description = "Stops a running lab. The seed in progress is discarded; --resume reruns it.",
    exitCodeListHeading = "%nExit codes:%n",
    exitCodeList = {"0:the lab was stopped or was not running", "2:invalid command line or file"},
    footer = {"%nExamples:", "  kv lab stop checker"})
final class LabStopCommand implements Callable<Integer> {
  private final Terminal terminal;
  private final Labs labs;
  private final Installation installation;

  @Parameters(paramLabel = "NAME", description = "The lab.")
  private String name = "";

  @Option(names = "--json", description = "Prints one JSON object.")
  private boolean json;

  @Mixin private ResultsFlag results = new ResultsFlag();

  LabStopCommand(Terminal terminal, Labs labs, Installation installation) {
    this.terminal = terminal;
    this.labs = labs;
    this.installation = installation;
  }

  @Override
  public Integer call() {
    LabFiles files = results.choose(labs.named(name).name(), installation);
    Optional<Long> stopped = new LabProcess(files, Await.system(), terminal.environment()).stop();
    if (json) {
      JsonWriter.print(
          terminal.out(),
          fields -> fields.field("lab", name).field("stopped", stopped.isPresent()));
    } else {
      terminal
          .out()
          .println(
              stopped
                  .map(pid -> name + ": process " + pid + " stopped")
                  .orElse(name + " is not running"));
    }
    return Exit.OK.code();
  }
}
