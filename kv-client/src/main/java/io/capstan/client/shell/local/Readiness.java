package io.capstan.client.shell.local;

import io.capstan.ring.ShardLayout;
import io.capstan.v1.GetClusterResponse;
import io.capstan.v1.GetNodeStatusRequest;
import io.capstan.v1.GetNodeStatusResponse;
import io.capstan.v1.Shard;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** The readiness check: every node reports ready, and every shard replica knows its leader. */
final class Readiness {
  private static final String STARTING = "does not answer yet";

  private final NodeProbe probe;

  Readiness(NodeProbe probe) {
    this.probe = probe;
  }

  /** Like {@link #missing}, but each listening node briefly waits to become ready (long poll). */
  List<String> await(List<LocalNode> nodes) {
    List<String> starting = notListening(nodes);
    return starting.isEmpty()
        ? missing(nodes, GetNodeStatusRequest.newBuilder().setAwaitReady(true).build())
        : starting;
  }

  static List<String> notListening(List<LocalNode> nodes) {
    return nodes.stream()
        .filter(node -> !Ports.isListening(node))
        .map(node -> node.id() + ": " + STARTING)
        .toList();
  }

  /** Returns one line per node that is not ready, or an empty list if all are. */
  List<String> missing(List<LocalNode> nodes, GetNodeStatusRequest request) {
    var statuses = nodes.stream().map(node -> probe.status(node.address(), request)).toList();
    List<String> missing = new ArrayList<>();
    for (int i = 0; i < nodes.size(); i++) {
      LocalNode node = nodes.get(i);
      missing(node, statuses.get(i).get()).ifPresent(why -> missing.add(node.id() + ": " + why));
    }
    return missing;
  }

  private Optional<String> missing(LocalNode node, Optional<GetNodeStatusResponse> status) {
    if (status.isEmpty()) {
      return Optional.of(STARTING);
    }
    if (!status.get().getReady()) {
      return Optional.of(status.get().getNotReadyBecause());
    }
    return probe
        .cluster(node.address())
        .get()
        .map(Readiness::missingLeader)
        .orElse(Optional.of("does not answer"));
  }

  private static Optional<String> missingLeader(GetClusterResponse cluster) {
    if (cluster.getShardsCount() == 0) {
      return Optional.of("knows no shards yet");
    }
    ShardLayout layout = ShardLayout.of(cluster);
    return layout.shards().stream()
        .filter(layout::isServing)
        .filter(shard -> shard.getReplicasList().contains(cluster.getAnsweredBy()))
        .filter(shard -> shard.getLeader().isEmpty())
        .map(Shard::getId)
        .findFirst()
        .map(shard -> "knows no leader of shard " + shard + " yet");
  }
}
