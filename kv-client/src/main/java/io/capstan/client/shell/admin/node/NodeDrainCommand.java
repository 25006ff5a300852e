package io.capstan.client.shell.admin.node;

import io.capstan.client.shell.Terminal;
import io.capstan.v1.ChangeNodesRequest.Change;
import io.capstan.v1.Duty;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** The {@code kv admin node drain} command, which moves all replicas off a member. */
@Command(
    name = "drain",
    description = {
      "Moves all replicas off a node.",
      "",
      "The node remains a member and can then be stopped. kv admin node add reverses this."
    },
    footer = {"%nExamples:", "  kv admin node drain n1 --plan", "  kv admin node drain n1"})
final class NodeDrainCommand extends NodeChange {
  @Parameters(arity = "1..*", paramLabel = "NODE", description = "The IDs of one or more nodes.")
  private List<String> nodes = List.of();

  NodeDrainCommand(Terminal terminal) {
    super(terminal);
  }

  @Override
  List<Change> changes() {
    return withDuty(nodes, Duty.DUTY_LEAVES);
  }
}
