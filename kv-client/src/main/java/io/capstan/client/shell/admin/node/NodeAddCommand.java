package io.capstan.client.shell.admin.node;

import io.capstan.client.CapstanClient;
import io.capstan.client.shell.Terminal;
import io.capstan.client.shell.admin.shard.ChangeOutcome;
import io.capstan.v1.ChangeNodesRequest.Change;
import io.capstan.v1.ChangeNodesResponse;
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
    footer = {"%nExamples:", "  kv admin node add n4 --plan", "  kv admin node add n4 n5"})
final class NodeAddCommand extends NodeChange {
  @Parameters(arity = "1..*", paramLabel = "NODE", description = "The IDs of one or more nodes.")
  private List<String> nodes = List.of();

  NodeAddCommand(Terminal terminal) {
    super(terminal);
  }

  @Override
  List<Change> changes() {
    return withDuty(nodes, Duty.DUTY_HOLDS);
  }

  @Override
  void advise(ChangeNodesResponse planned) {
    var cluster = flags().ask(terminal(), CapstanClient::cluster);
    ChangeOutcome.withoutEventualData(nodes, cluster).forEach(terminal()::warn);
    ChangeOutcome.withoutStrongData(nodes, planned.getMovesList(), cluster)
        .ifPresent(terminal()::warn);
  }
}
