package io.capstan.jepsen.analyze;

import io.capstan.client.shell.CommandGroup;
import io.capstan.client.shell.Terminal;
import picocli.CommandLine;
import picocli.CommandLine.Command;

/** The {@code kv jepsen} command group, which tests stores by checking client histories. */
@Command(
    name = "jepsen",
    description = "Tests stores under faults and checks the histories that clients observed.",
    synopsisSubcommandLabel = "COMMAND",
    footer = {
      "%nExamples:",
      "  kv jepsen run --nemesis partition-leader",
      "  kv jepsen analyze jepsen-runs/latest",
      "  kv jepsen analyze history.edn --model cas-register",
      "  kv jepsen shrink jepsen-runs/latest"
    })
final class JepsenCommand extends CommandGroup {
  private JepsenCommand() {}

  static CommandLine create(Terminal terminal) {
    return new CommandLine(new JepsenCommand())
        .addSubcommand(new RunCommand(terminal))
        .addSubcommand(new ReplayCommand(terminal))
        .addSubcommand(new FaultsCommand(terminal))
        .addSubcommand(new AnalyzeCommand(terminal))
        .addSubcommand(new ShrinkCommand(terminal));
  }
}
