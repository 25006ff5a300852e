package io.capstan.client.shell.admin.node;

import io.capstan.client.shell.CommandFailed;
import io.capstan.client.shell.output.Table;
import io.capstan.util.JsonWriter;
import io.capstan.v1.GetClusterResponse;
import io.capstan.v1.Node;
import io.capstan.v1.Region;
import java.io.PrintStream;
import java.util.ArrayList;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** A cluster's replica counts by region, and the replicas that its slices actually have there. */
record RegionalRedundancy(GetClusterResponse cluster) {
  private static final Pattern COUNT = Pattern.compile("([^=]+)=(-?[0-9]{1,9})");
  private static final String EXAMPLE =
      "for example: kv admin replication 3, or kv admin replication eu=3,us=3";

  /** Parses counts such as {@code eu=3,us=3}. The cluster checks the names. */
  static List<Region> parse(String text) {
    List<Region> counts = new ArrayList<>();
    for (String part : text.replaceAll("\\s*=\\s*", "=").split("[,\\s]+", -1)) {
      Matcher count = COUNT.matcher(part);
      if (!count.matches()) {
        throw CommandFailed.usage(
            "'%s' is neither a number nor a list of REGION=N".formatted(text), EXAMPLE);
      }
      int replicas = Integer.parseInt(count.group(2));
      CommandFailed.requireRange(
          "the count of region " + count.group(1),
          replicas,
          0,
          ReplicationCommand.REPLICATION_MAX,
          EXAMPLE);
      counts.add(Region.newBuilder().setName(count.group(1)).setReplicas(replicas).build());
    }
    return counts;
  }

  static String format(List<Region> counts) {
    return counts.stream()
        .map(region -> region.getName() + "=" + region.getReplicas())
        .collect(Collectors.joining(","));
  }

  private Optional<Integer> count(Region region) {
    return cluster.getRegionsList().stream()
        .filter(each -> each.getName().equals(region.getName()))
        .map(Region::getReplicas)
        .findFirst();
  }

  private List<String> nodes(Region region) {
    return cluster.getNodesList().stream()
        .filter(node -> node.getRegion().equals(region.getName()))
        .map(Node::getId)
        .sorted()
        .toList();
  }

  private LongSummaryStatistics replicas(Region region) {
    Set<String> nodes = Set.copyOf(nodes(region));
    return cluster.getSliceReplicasList().stream()
        .mapToLong(slice -> slice.getReplicasList().stream().filter(nodes::contains).count())
        .summaryStatistics();
  }

  boolean has(Region wanted) {
    return count(wanted).orElse(0) == wanted.getReplicas();
  }

  boolean losesReplicasAt(Region wanted) {
    return wanted.getReplicas()
        < Math.min(count(wanted).orElse(Integer.MAX_VALUE), replicas(wanted).getMax());
  }

  List<String> warnings(Region wanted) {
    List<String> warnings = new ArrayList<>();
    String name = wanted.getName();
    if (wanted.getReplicas() == 0) {
      if (count(wanted).isPresent()) {
        warnings.add(
            "local quorums in %s will be refused; if its nodes are unreachable, writes that only they have are lost"
                .formatted(name));
      }
      warnings.add(
          "region %s keeps its voters; to move them too, run afterward: kv admin node remove %s"
              .formatted(name, String.join(" ", nodes(wanted))));
    } else if (wanted.getReplicas() < 3) {
      warnings.add(
          "with fewer than 3 replicas, local quorums in %s tolerate no node failure"
              .formatted(name));
    }
    return warnings;
  }

  void print(PrintStream out) {
    var table = new Table("REGION", "EVENTUAL REPLICAS", "AT PRESENT", "STATE");
    for (Region region : cluster.getRegionsList()) {
      LongSummaryStatistics now = replicas(region);
      table.row(
          region.getName(),
          region.getReplicas(),
          now.getMin() + (now.getMin() == now.getMax() ? "" : " to " + now.getMax()),
          state(region));
    }
    table.print(out);
  }

  void write(JsonWriter json) {
    if (cluster.getRegionsCount() > 0) {
      json.objects(
          "regions",
          cluster.getRegionsList(),
          (to, region) ->
              to.field("region", region.getName())
                  .field("replicas", region.getReplicas())
                  .field("replicas_min", replicas(region).getMin())
                  .field("replicas_max", replicas(region).getMax())
                  .field("state", state(region)));
    }
  }

  private static String state(Region region) {
    return region.getReplicas() == 0 ? "retiring" : region.getFilling() ? "filling" : "serving";
  }
}
