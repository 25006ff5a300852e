package io.capstan.client.shell.admin.node;

import io.capstan.client.shell.Terminal;
import io.capstan.v1.ChangeNodesRequest.Change;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** The {@code kv admin node region} command, which sets a member's region. */
@Command(
    name = "region",
    description = {
      "Sets a node's region.",
      "",
      "Replicas spread over the regions once every node that holds data has one. After",
      "kv admin replication REGION=N, a node must be drained before it changes its region."
    },
    footer = {"%nExamples:", "  kv admin node region n4 eu"})
final class NodeRegionCommand extends NodeChange {
  @Parameters(index = "0", paramLabel = "NODE", description = "The id of the node.")
  private String node = "";

  @Parameters(
      index = "1",
      paramLabel = "REGION",
      description = "The site that contains the node's zone.")
  private String region = "";

  NodeRegionCommand(Terminal terminal) {
    super(terminal);
  }

  @Override
  List<Change> changes() {
    return List.of(Change.newBuilder().setId(node).setRegion(region).build());
  }
}
