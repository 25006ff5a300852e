package io.capstan.client.shell.plan;

import io.capstan.client.shell.CommandGroup;
import io.capstan.client.shell.Terminal;
import picocli.CommandLine;
import picocli.CommandLine.Command;

/** The {@code kv plan} command group: offline calculations that do not contact a cluster. */
@Command(
    name = "plan",
    description = "Plans a cluster offline: data distribution, and the number of nodes for a load.",
    synopsisSubcommandLabel = "COMMAND",
    footer = {
      "%nExamples:",
      "  kv plan ring --nodes 3 --add 1",
      "  kv plan scale --nodes 10,100,1000",
      "  kv plan capacity --rate 10000 --p95 200ms --measured bench.json"
    })
public final class PlanCommand extends CommandGroup {
  private PlanCommand() {}

  public static CommandLine create(Terminal terminal) {
    return new CommandLine(new PlanCommand())
        .addSubcommand(new RingCommand(terminal))
        .addSubcommand(new ScaleCommand(terminal))
        .addSubcommand(new CapacityCommand(terminal));
  }
}
