package io.capstan.client.shell.admin.node;

import io.capstan.client.shell.Terminal;
import io.capstan.v1.ChangeNodesRequest.Change;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** The {@code kv admin node weight} command, which sets a member's placement weight. */
@Command(
    name = "weight",
    description = {"Changes how much a node holds, relative to the others."},
    footer = {
      "%nExamples:",
      "  kv admin node weight n4 200     twice as much as a node of weight 100"
    })
final class NodeWeightCommand extends NodeChange {
  @Parameters(index = "0", paramLabel = "NODE", description = "The id of the node.")
  private String node = "";

  @Parameters(index = "1", paramLabel = "WEIGHT", description = "1 to 1000; nodes start with 100.")
  private int weight;

  NodeWeightCommand(Terminal terminal) {
    super(terminal);
  }

  @Override
  List<Change> changes() {
    return List.of(Change.newBuilder().setId(node).setWeight(weight).build());
  }
}
