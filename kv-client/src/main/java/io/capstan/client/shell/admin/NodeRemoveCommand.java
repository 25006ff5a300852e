package io.capstan.client.shell.admin;

import io.capstan.client.shell.Terminal;
import io.capstan.v1.ChangeNodesRequest.Change;
import io.capstan.v1.Duty;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** The {@code kv admin node remove} command, which drains a member and then removes it. */
@Command(
    name = "remove",
    description = {
      "Moves all replicas off a node, then removes it from the cluster.",
      "",
      "The node may be down. A running node stops when it is removed."
    },
    footer = {"%nExamples:", "  kv admin node remove n1"})
final class NodeRemoveCommand extends NodeChange {
  @Parameters(index = "0", paramLabel = "NODE", description = "The id of the node.")
  private String node = "";

  NodeRemoveCommand(Terminal terminal) {
    super(terminal);
  }

  @Override
  List<Change> changes() {
    return List.of(Change.newBuilder().setId(node).setDuty(Duty.DUTY_LEAVES).build());
  }

  @Override
  String finish() {
    flags().ask(terminal(), client -> client.admin().removeNode(node));
    return node + " was removed from the cluster";
  }
}
