package io.capstan.client.shell.admin.node;

import io.capstan.client.shell.CommandFailed;
import io.capstan.client.shell.Terminal;
import io.capstan.v1.ChangeNodesRequest.Change;
import io.capstan.v1.Duty;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The {@code kv admin node replace} command, which adds one node and removes another. */
@Command(
    name = "replace",
    description = {
      "Replaces a node with another, then removes the old node from the cluster.",
      "",
      "Use it when a disk is lost or a machine is retired. The old node may be down."
    },
    footer = {"%nExamples:", "  kv admin node replace n3 --with n4"})
final class NodeReplaceCommand extends NodeChange {
  @Parameters(index = "0", paramLabel = "NODE", description = "The id of the node.")
  private String node = "";

  @Option(
      names = "--with",
      required = true,
      paramLabel = "NODE",
      description = "The replacement node; start it with --join first.")
  private String with = "";

  NodeReplaceCommand(Terminal terminal) {
    super(terminal);
  }

  @Override
  List<Change> changes() {
    if (node.equals(with)) {
      throw CommandFailed.usage(
          node + " cannot replace itself", "if it has lost its disk: kv admin node rejoin " + node);
    }
    return List.of(
        Change.newBuilder().setId(node).setDuty(Duty.DUTY_LEAVES).build(),
        Change.newBuilder().setId(with).setDuty(Duty.DUTY_HOLDS).build());
  }

  @Override
  String finish() {
    flags().ask(terminal(), client -> client.admin().removeNode(node));
    return with + " has replaced " + node;
  }
}
