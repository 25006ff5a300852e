package io.capstan.client.shell.local;

import io.capstan.util.SettingText;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** The configuration file of one node of a local cluster. */
final class NodeSettings {
  private static final Pattern OFF = Pattern.compile("(?i)\\W*(false|no|off|0)");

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
    List<LocalNode> first =
        RegionLayout.interleave(cluster.nodes().subList(0, cluster.first()), cluster::regionOf);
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
    cluster.regionOf(node).ifPresent(region -> settings.put("region", region));
    settings.put("listen", node.host());
    settings.put("port", Integer.toString(node.clientPort()));
    settings.put("raft-port", Integer.toString(node.raftPort()));
    settings.put("admin-port", Integer.toString(node.adminPort()));
    if (cluster.strongShards() > 0) {
      settings.put("strong-shards", Integer.toString(cluster.strongShards()));
    }
    // A user who turned the playground off does not expect rows on the admin port.
    String playground = cluster.settings().getOrDefault("playground", "true");
    settings.put("http-api", Boolean.toString(!OFF.matcher(playground).lookingAt()));
    settings.put("playground", "true");
    settings.put("playground-nodes", members(cluster.nodes(), LocalNode::adminAddress));
    settings.putAll(cluster.settings());
    cluster.etcdPort(node).ifPresent(port -> settings.put(LocalCluster.ETCD_PORT, port.toString()));
    return settings;
  }

  /** Returns a mutable copy in which each key is spelled as the server documents it. */
  static Map<String, String> withCanonicalKeys(Map<String, String> settings) {
    Map<String, String> canonical = new LinkedHashMap<>();
    settings.forEach((key, value) -> canonical.put(SettingText.canonicalKey(key), value));
    return canonical;
  }

  /**
   * Returns the text of a node's file. Generated values are escaped. The user's values keep their
   * quotes and comments, because only the node can tell whether it has data under a literal path.
   */
  static String file(LocalCluster cluster, Map<String, String> settings) {
    var text =
        new StringBuilder(
            "# Rewritten by each kv up that starts the node; change it with kv up --set.\n");
    settings.forEach((key, value) -> {
      String line = ClusterFile.property(key, value);
      boolean fromUser = cluster.settings().containsKey(key);
      text.append(fromUser ? unprotected(key, value) : line.replace(";", "\\;")).append('\n');
    });
    return text.toString();
  }

  private static String unprotected(String key, String value) {
    return ClusterFile.property(key, "")
        + value.strip().replace("\\", "\\\\").replace("\n", "\\n").replace("\r", "\\r");
  }

  /** Returns a comma-separated list of {@code id=host:port} for the nodes. */
  static String members(List<LocalNode> nodes, Function<LocalNode, String> address) {
    return nodes.stream()
        .map(node -> node.id() + "=" + address.apply(node))
        .collect(Collectors.joining(","));
  }
}
