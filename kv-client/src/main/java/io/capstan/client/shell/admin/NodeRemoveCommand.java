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
      "Has a node give away all that it holds, and then has the cluster forget it.",
      "",
      "The node need not run. One that does stops when it is forgotten."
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
    return node + " is no member any more";
  }
}
