package io.capstan.client.shell.admin.node;

import io.capstan.client.shell.CommandGroup;
import io.capstan.client.shell.Terminal;
import picocli.CommandLine;
import picocli.CommandLine.Command;

/** The {@code kv admin node} command group for cluster membership. */
@Command(
    name = "node",
    description = {
      "Lists and changes the members of the cluster while it keeps serving requests.",
      "",
      "Each change prints its planned moves and their progress. If interrupted, the moves",
      "continue, and rerunning the command resumes waiting. With --plan, the command changes",
      "nothing. A node that was started with --join holds nothing until it is added."
    },
    synopsisSubcommandLabel = "COMMAND",
    footer = {
      "%nExamples:",
      "  kv admin node list                    who holds what?",
      "  kv admin node can-stop n2             is it safe to restart n2?",
      "  kv admin node add n4                  gives n4 its share",
      "  kv admin node drain n1 --plan         what would have to move?",
      "  kv admin node rejoin n3               lets n3 rejoin with an empty disk",
      "  kv admin node replace n3 --with n4    replaces the lost node n3 with n4"
    })
public final class NodeCommand extends CommandGroup {
  private NodeCommand() {}

  public static CommandLine create(Terminal terminal) {
    return new CommandLine(new NodeCommand())
        .addSubcommand(new NodeAddCommand(terminal))
        .addSubcommand(new NodeCanStopCommand(terminal))
        .addSubcommand(new NodeDrainCommand(terminal))
        .addSubcommand(new NodeListCommand(terminal))
        .addSubcommand(new NodeRegionCommand(terminal))
        .addSubcommand(new NodeRejoinCommand(terminal))
        .addSubcommand(new NodeRemoveCommand(terminal))
        .addSubcommand(new NodeReplaceCommand(terminal))
        .addSubcommand(new NodeWeightCommand(terminal))
        .addSubcommand(new NodeZoneCommand(terminal));
  }
}
