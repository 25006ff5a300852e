package io.capstan.client.shell.admin.shard;

import io.capstan.client.shell.Exit;
import io.capstan.client.shell.Terminal;
import io.capstan.client.shell.admin.AdminFlags;
import io.capstan.client.shell.admin.NodeAnswers;
import io.capstan.client.shell.output.Table;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.util.JsonWriter;
import io.capstan.v1.GetClusterResponse;
import io.capstan.v1.GetNodeStatusResponse;
import io.capstan.v1.Node;
import io.capstan.v1.Shard;
import io.capstan.v1.ShardStatus;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The {@code kv admin leaders} command. */
@Command(
    name = "leaders",
    description = {
      "Shows where the leaders are, or sets the regions in which they should be.",
      "",
      "Leaders move to the first listed region that has a healthy replica. After an outage, they",
      "return once the region has been stable for a while."
    },
    footer = {
      "%nExamples:",
      "  kv admin leaders",
      "  kv admin leaders eu,us",
      "  kv admin leaders --clear"
    })
public final class LeadersCommand implements Callable<Integer> {
  @Mixin private AdminFlags flags = new AdminFlags();

  @Parameters(
      arity = "0..1",
      paramLabel = "REGION,...",
      description = "The regions, the most preferred first.")
  private @Nullable String regions;

  @Option(names = "--clear", description = "Lets leaders be in any region.")
  private boolean clear;

  private final Terminal terminal;

  /** A Raft group with its leader and the leader's region, which are empty if unknown. */
  private record Line(String group, String leader, String region) {
    static Line of(String group, Stream<ShardStatus> replicas, GetClusterResponse cluster) {
      String leader = ShardText.leader(replicas);
      return new Line(group, leader, regionOf(leader, cluster));
    }

    void write(JsonWriter json) {
      json.field("group", group).field("leader", leader).field("region", region);
    }
  }

  public LeadersCommand(Terminal terminal) {
    this.terminal = terminal;
  }

  @Override
  public Integer call() {
    if (regions != null && clear) {
      throw CapstanException.of(Failure.INVALID_ARGUMENT, "give regions or --clear, not both");
    }
    if (regions != null) {
      set(Stream.of(regions.split(",", -1)).map(String::strip).toList());
    } else if (clear) {
      set(List.of());
    } else {
      show();
    }
    return Exit.OK.code();
  }

  private void set(List<String> preferred) {
    GetClusterResponse cluster =
        flags
            .ask(
                terminal,
                client ->
                    client
                        .admin()
                        .setLeaderRegions(preferred)
                        .thenCompose(done -> client.admin().latestCluster()))
            .toProto();
    warnOfMissingReplicas(cluster);
    if (flags.json()) {
      JsonWriter.print(terminal.out(), json -> json.array("leader_regions", preferred));
    } else {
      printPreference(preferred);
    }
  }

  private void show() {
    NodeAnswers<GetNodeStatusResponse> nodes = flags.ask(terminal, NodeAnswers::statuses);
    nodes.warnOfUnresponsive(terminal);
    warnOfMissingReplicas(nodes.view().toProto());
    List<String> preferred = nodes.view().toProto().getLeaderRegionsList();
    List<Line> lines = lines(nodes);
    if (flags.json()) {
      JsonWriter.print(
          terminal.out(),
          json ->
              json.array("leader_regions", preferred)
                  .objects("leaders", lines, (out, line) -> line.write(out)));
    } else {
      printPreference(preferred);
      var table = new Table("GROUP", "LEADER", "REGION");
      lines.forEach(line -> table.row(line.group(), orDash(line.leader()), orDash(line.region())));
      table.print(terminal.out());
    }
  }

  private static List<Line> lines(NodeAnswers<GetNodeStatusResponse> nodes) {
    GetClusterResponse cluster = nodes.view().toProto();
    List<Line> lines = new ArrayList<>();
    lines.add(
        Line.of(
            "metadata",
            nodes.responses().values().stream().map(GetNodeStatusResponse::getMetadata),
            cluster));
    for (Shard shard : nodes.view().shards()) {
      lines.add(
          Line.of("shard " + shard.getId(), ShardText.replicas(shard.getId(), nodes), cluster));
    }
    return lines;
  }

  private void warnOfMissingReplicas(GetClusterResponse cluster) {
    List<Shard> shards =
        cluster.getCurrentShardsCount() > 0
            ? cluster.getCurrentShardsList()
            : cluster.getShardsList();
    for (String region : cluster.getLeaderRegionsList()) {
      long missing = shards.stream().filter(shard -> !hasReplicaIn(region, shard, cluster)).count();
      if (missing > 0) {
        terminal.warn(
            "%d of %d shards have no replica in region %s, and cannot be led from there; see: kv admin replication"
                .formatted(missing, shards.size(), region));
      }
    }
  }

  private static boolean hasReplicaIn(String region, Shard shard, GetClusterResponse cluster) {
    return Stream.concat(shard.getReplicasList().stream(), shard.getPlannedReplicasList().stream())
        .anyMatch(node -> regionOf(node, cluster).equals(region));
  }

  private void printPreference(List<String> preferred) {
    terminal
        .out()
        .println(
            "preferred regions: " + (preferred.isEmpty() ? "none" : String.join(", ", preferred)));
  }

  private static String regionOf(String id, GetClusterResponse cluster) {
    return cluster.getNodesList().stream()
        .filter(node -> node.getId().equals(id))
        .map(Node::getRegion)
        .findFirst()
        .orElse("");
  }

  private static String orDash(String text) {
    return text.isEmpty() ? "-" : text;
  }
}
