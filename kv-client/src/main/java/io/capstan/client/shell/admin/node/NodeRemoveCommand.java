package io.capstan.client.shell.admin.node;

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
  @Parameters(arity = "1..*", paramLabel = "NODE", description = "The IDs of one or more nodes.")
  private List<String> nodes = List.of();

  NodeRemoveCommand(Terminal terminal) {
    super(terminal);
  }

  @Override
  List<Change> changes() {
    return withDuty(nodes, Duty.DUTY_LEAVES);
  }

  @Override
  String finish() {
    List<String> removed = nodes.stream().distinct().toList();
    for (String node : removed) {
      flags().ask(terminal(), client -> client.admin().removeNode(node));
      if (!node.equals(removed.get(removed.size() - 1))) {
        terminal().say(node + " was removed; leave it out if you have to repeat this command");
      }
    }
    return "%s %s removed from the cluster"
        .formatted(String.join(", ", removed), removed.size() == 1 ? "was" : "were");
  }
}
