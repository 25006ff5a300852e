package io.capstan.client.shell.admin;

import io.capstan.client.shell.Terminal;
import io.capstan.v1.ChangeNodesRequest.Change;
import io.capstan.v1.Duty;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** The {@code kv admin node add} command, which assigns a member its share of the replicas. */
@Command(
    name = "add",
    description = {
      "Gives a node its share of the replicas.",
      "",
      "Use it for a node that was started with --join, or that was drained."
    },
    footer = {"%nExamples:", "  kv admin node add n4 --plan", "  kv admin node add n4"})
final class NodeAddCommand extends NodeChange {
  @Parameters(index = "0", paramLabel = "NODE", description = "The id of the node.")
  private String node = "";

  NodeAddCommand(Terminal terminal) {
    super(terminal);
  }

  @Override
  List<Change> changes() {
    return List.of(Change.newBuilder().setId(node).setDuty(Duty.DUTY_HOLDS).build());
  }
}
