package io.capstan.client.shell.admin.node;

import io.capstan.client.shell.Terminal;
import io.capstan.v1.ChangeNodesRequest.Change;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** The {@code kv admin node zone} command, which sets a member's failure domain. */
@Command(
    name = "zone",
    description = {"Sets a node's zone. The replicas of a shard are spread across zones."},
    footer = {"%nExamples:", "  kv admin node zone n4 rack-b"})
final class NodeZoneCommand extends NodeChange {
  @Parameters(index = "0", paramLabel = "NODE", description = "The id of the node.")
  private String node = "";

  @Parameters(
      index = "1",
      paramLabel = "ZONE",
      description = "A failure domain, such as a rack or data center.")
  private String zone = "";

  NodeZoneCommand(Terminal terminal) {
    super(terminal);
  }

  @Override
  List<Change> changes() {
    return List.of(Change.newBuilder().setId(node).setZone(zone).build());
  }
}
