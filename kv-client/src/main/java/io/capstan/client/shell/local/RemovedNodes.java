package io.capstan.client.shell.local;

import io.capstan.util.DurableFiles;
import io.capstan.v1.GetClusterResponse;
import io.capstan.v1.Node;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * A tracker of nodes that have a local directory but were removed from the cluster. A marker file
 * in the node's directory records the removal for when no member is running to ask.
 */
final class RemovedNodes {
  private final ClusterDirectory directory;
  private final LocalCluster cluster;
  private final NodeProbe probe;

  RemovedNodes(ClusterDirectory directory, LocalCluster cluster, NodeProbe probe) {
    this.directory = directory;
    this.cluster = cluster;
    this.probe = probe;
  }

  /**
   * Returns the stopped nodes that were removed, according to the running members if any respond,
   * otherwise according to the marker files.
   */
  Set<LocalNode> among(List<LocalNode> stopped) {
    List<LocalNode> used =
        stopped.stream().filter(node -> Files.exists(directory.data(node))).toList();
    if (used.isEmpty()) {
      return Set.of();
    }
    members(stopped)
        .ifPresent(members -> used.forEach(node -> setRemoved(node, !members.contains(node.id()))));
    return used.stream().filter(node -> Files.exists(markerFile(node))).collect(Collectors.toSet());
  }

  /** Deletes a node's removal marker so that it can be started again. */
  void admit(LocalNode node) {
    setRemoved(node, false);
  }

  private void setRemoved(LocalNode node, boolean removed) {
    try {
      if (!removed) {
        DurableFiles.delete(markerFile(node));
      } else if (!Files.exists(markerFile(node))) {
        DurableFiles.replace(markerFile(node), new byte[0]);
      }
    } catch (IOException e) {
      // A user without write access here cannot start nodes either.
    }
  }

  private Path markerFile(LocalNode node) {
    return directory.nodeDirectory(node).resolve("removed");
  }

  private Optional<Set<String>> members(List<LocalNode> stopped) {
    return cluster.nodes().stream()
        .filter(node -> !stopped.contains(node))
        .map(node -> probe.cluster(node.address()))
        .toList()
        .stream()
        .flatMap(answer -> answer.get().stream())
        .filter(answer -> answer.getClusterId().equals(cluster.clusterId()))
        .filter(answer -> answer.getNodesCount() > 0)
        .max(Comparator.comparingLong(GetClusterResponse::getEpoch))
        .map(newest -> newest.getNodesList().stream().map(Node::getId).collect(Collectors.toSet()));
  }
}
