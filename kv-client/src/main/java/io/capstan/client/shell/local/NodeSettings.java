package io.capstan.client.shell.local;

import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Collectors;

/** The configuration file of one node of a local cluster. */
final class NodeSettings {
  private NodeSettings() {}

  /**
   * Returns the generated server settings, overridden by the user's {@code --set} settings.
   *
   * @param joins whether the node must join although it is an initial node, because its disk is new
   */
  static Map<String, String> of(
      LocalCluster cluster, LocalNode node, Path nodeDirectory, boolean joins) {
    Map<String, String> settings = new LinkedHashMap<>();
    settings.put("node-id", node.id());
    settings.put("directory", nodeDirectory.resolve("data").toString());
    settings.put("cluster-id", cluster.id());
    List<LocalNode> first = cluster.nodes().subList(0, cluster.first());
    if (first.contains(node) && !joins) {
      settings.put("initial-nodes", members(first, LocalNode::address));
    } else {
      settings.put(
          "join",
          cluster.nodes().stream()
              .filter(other -> !other.equals(node))
              .map(LocalNode::address)
              .collect(Collectors.joining(",")));
    }
    settings.put("listen", node.host());
    settings.put("port", Integer.toString(node.clientPort()));
    settings.put("raft-port", Integer.toString(node.raftPort()));
    settings.put("admin-port", Integer.toString(node.adminPort()));
    if (cluster.strongShards() > 0) {
      settings.put("strong-shards", Integer.toString(cluster.strongShards()));
    }
    settings.put("playground", "true");
    settings.put("playground-nodes", members(cluster.nodes(), LocalNode::adminAddress));
    settings.putAll(cluster.settings());
    cluster.etcdPort(node).ifPresent(port -> settings.put(LocalCluster.ETCD_PORT, port.toString()));
    return settings;
  }

  /** Returns a comma-separated list of {@code id=host:port} for the nodes. */
  static String members(List<LocalNode> nodes, Function<LocalNode, String> address) {
    return nodes.stream()
        .map(node -> node.id() + "=" + address.apply(node))
        .collect(Collectors.joining(","));
  }
}
