package io.capstan.client.shell.admin;

import io.capstan.client.CapstanClient;
import io.capstan.client.shell.CommandFailed;
import io.capstan.client.shell.Exit;
import io.capstan.client.shell.Terminal;
import io.capstan.client.shell.output.Table;
import io.capstan.util.JsonWriter;
import io.capstan.v1.GetNodeStatusResponse;
import io.capstan.v1.Node;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The {@code kv admin upgrade} command, which shows or ends the ability to downgrade nodes. */
@Command(
    name = "upgrade",
    description = {
      "Shows which nodes can be downgraded to the release they were upgraded from.",
      "",
      "Until the upgrade is finished, nodes reject features that release lacks, such as rejoining",
      "with an empty disk. After release 1, their Raft logs also grow. A cluster created with this",
      "release has nothing to finish."
    },
    footer = {
      "%nExamples:",
      "  kv admin upgrade",
      "  kv admin upgrade --finish                 no downgrade is possible afterward",
      "  kv admin upgrade --finish --without n3    n3 is lost, and cannot answer"
    })
final class UpgradeCommand implements Callable<Integer> {
  @Mixin private AdminFlags flags = new AdminFlags();

  @Option(
      names = "--finish",
      description = "Enables the new features on all nodes. They can no longer be downgraded.")
  private boolean finish;

  @Option(
      names = "--without",
      paramLabel = "NODE",
      description = "Skips this member, for example one that is lost and awaits replacement.")
  private Set<String> without = new LinkedHashSet<>();

  private final Terminal terminal;

  UpgradeCommand(Terminal terminal) {
    this.terminal = terminal;
  }

  @Override
  public Integer call() {
    if (finish) {
      finish(fetchStatuses());
    }
    List<GetNodeStatusResponse> nodes = fetchStatuses();
    if (flags.json()) {
      nodes.forEach(node -> print(node, runsEarlierRelease(node, nodes)));
      return Exit.OK.code();
    }
    Table table = new Table("NODE", "CAN DOWNGRADE");
    nodes.forEach(
        node -> table.row(node.getNodeId(), downgradeText(node, runsEarlierRelease(node, nodes))));
    table.print(terminal.out());
    return Exit.OK.code();
  }

  private List<GetNodeStatusResponse> fetchStatuses() {
    List<String> members =
        flags.ask(terminal, CapstanClient::cluster).nodes().stream().map(Node::getId).toList();
    for (String node : without) {
      if (!members.contains(node)) {
        throw CommandFailed.usage(
            "no member has the id \"" + node + "\"", "see: kv admin node list");
      }
    }
    return members.stream()
        .filter(node -> !without.contains(node))
        .map(node -> flags.ask(terminal, client -> client.admin().nodeStatus(node)))
        .toList();
  }

  private void finish(List<GetNodeStatusResponse> nodes) {
    for (GetNodeStatusResponse node : nodes) {
      if (runsEarlierRelease(node, nodes)) {
        throw CommandFailed.unavailable(
            node.getNodeId() + " runs an earlier release", "upgrade all nodes first");
      }
    }
    for (GetNodeStatusResponse node : nodes) {
      flags.ask(terminal, client -> client.admin().finishUpgrade(node.getNodeId(), without));
    }
  }

  /** Returns true if the node runs release 1, or an earlier release than another member. */
  static boolean runsEarlierRelease(
      GetNodeStatusResponse node, List<GetNodeStatusResponse> members) {
    return !node.hasUpgradeFinished()
        || members.stream().anyMatch(other -> other.getLatestFormat() > node.getLatestFormat());
  }

  private static String downgradeText(GetNodeStatusResponse status, boolean runsEarlierRelease) {
    if (runsEarlierRelease) {
      return "runs an earlier release";
    }
    return status.getUpgradeFinished() ? "no" : "yes";
  }

  private void print(GetNodeStatusResponse status, boolean runsEarlierRelease) {
    JsonWriter.print(
        terminal.out(),
        json ->
            json.field("node", status.getNodeId())
                .field("runs_earlier_release", runsEarlierRelease)
                .field("can_go_back", !runsEarlierRelease && !status.getUpgradeFinished()));
  }
}
