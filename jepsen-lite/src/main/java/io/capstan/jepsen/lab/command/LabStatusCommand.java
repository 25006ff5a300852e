package io.capstan.jepsen.lab.command;

import io.capstan.client.shell.Exit;
import io.capstan.client.shell.Terminal;
import io.capstan.client.shell.output.Table;
import io.capstan.jepsen.lab.Installation;
import io.capstan.jepsen.lab.Lab;
import io.capstan.jepsen.lab.LabStatus;
import io.capstan.util.JsonWriter;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The {@code kv lab status} command, which shows the progress of each lab's latest run. */
@Command(
    name = "status",
    description = "Shows the progress of the latest run of each lab.",
    exitCodeListHeading = "%nExit codes:%n",
    exitCodeList = {
      "0:no lab has failed so far, and every run is in progress or finished",
      "1:a lab has failed, or a run ended early",
      "2:invalid command line or file",
    },
    footer = {"%nExamples:", "  kv lab status", "  kv lab status checker --json"})
final class LabStatusCommand implements Callable<Integer> {
  private static final int COMMIT_SHOWN = 12;

  private final Terminal terminal;
  private final Labs labs;
  private final Installation installation;

  @Parameters(arity = "0..1", paramLabel = "NAME", description = "The lab to show. Default: all.")
  private @Nullable String name;

  @Option(names = "--json", description = "Prints one JSON object per lab.")
  private boolean json;

  @Mixin private ResultsFlag results = new ResultsFlag();

  LabStatusCommand(Terminal terminal, Labs labs, Installation installation) {
    this.terminal = terminal;
    this.labs = labs;
    this.installation = installation;
  }

  @Override
  public Integer call() {
    List<Lab> chosen = name == null ? labs.each() : List.of(labs.named(name));
    List<LabStatus> statuses =
        chosen.stream()
            .map(lab -> LabStatus.of(lab, results.choose(lab.name(), installation)))
            .flatMap(Optional::stream)
            .toList();
    if (json) {
      statuses.forEach(status -> JsonWriter.print(terminal.out(), status::write));
    } else if (statuses.isEmpty()) {
      terminal.out().println("no runs found");
    } else {
      print(statuses);
    }
    boolean healthy = statuses.stream().allMatch(LabStatus::isHealthy);
    return healthy ? Exit.OK.code() : LabCommand.UNEXPECTED_EXIT;
  }

  private void print(List<LabStatus> statuses) {
    Table table = new Table("LAB", "STATE", "SEEDS", "DONE", "COMMIT", "VERDICTS");
    for (LabStatus status : statuses) {
      table.row(
          status.lab(),
          status.state(),
          status.run().seeds(),
          status.progress(),
          brief(status.run().commit()),
          status.verdicts());
    }
    table.print(terminal.out());
  }

  private static String brief(String commit) {
    boolean id = commit.matches("[0-9a-f]{40}(-dirty)?");
    return id ? commit.substring(0, COMMIT_SHOWN) + commit.substring(40) : commit;
  }
}
