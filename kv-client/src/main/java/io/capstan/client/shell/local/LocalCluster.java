package io.capstan.client.shell.local;

import io.capstan.client.shell.CommandFailed;
import io.capstan.transport.HttpProxy;
import io.capstan.util.SettingText;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * A local cluster, as described by {@code cluster.properties}.
 *
 * @param id a random ID of 32 hex digits
 * @param created when {@code kv up} created the cluster
 * @param nodes the nodes in numeric order; not empty
 * @param first the number of nodes that bootstrapped the cluster; the others joined later
 * @param strongShards the number of STRONG shards, or 0 for the server default
 * @param heap the servers' {@code -Xmx}
 * @param settings the {@code --set} settings, added to every node's configuration
 * @param regions the simulated regions, if any
 */
record LocalCluster(
    String id,
    Instant created,
    List<LocalNode> nodes,
    int first,
    int strongShards,
    String heap,
    Map<String, String> settings,
    Optional<RegionLayout> regions) {

  static final int NODES_MAX = 100;
  static final String HEAP = "768m";
  static final String ETCD_PORT = "etcd-port";
  private static final int RAFT_PORTS = 100;
  private static final int ADMIN_PORTS = 200;
  private static final int PROXY_PORTS = 400;
  private static final int BASE_PORT_MIN = 1024;
  private static final int BASE_PORT_MAX = 65535 - ADMIN_PORTS - NODES_MAX;

  LocalCluster {
    nodes = List.copyOf(nodes);
    settings = Collections.unmodifiableMap(new TreeMap<>(settings));
  }

  /** Describes a cluster without regions. */
  LocalCluster(
      String id,
      Instant created,
      List<LocalNode> nodes,
      int first,
      int strongShards,
      String heap,
      Map<String, String> settings) {
    this(id, created, nodes, first, strongShards, heap, settings, Optional.empty());
  }

  /** Returns the effective cluster ID: the {@code cluster-id} setting, or else the generated ID. */
  String clusterId() {
    return setting("cluster-id").orElse(id);
  }

  /** Returns the value of a {@code --set} setting, without any quotes or comment. */
  Optional<String> setting(String key) {
    return Optional.ofNullable(settings.get(key)).map(text -> SettingText.ofVariable(text).value());
  }

  /** Returns a node's etcd API port: the {@code etcd-port} setting plus the node's index. */
  Optional<Integer> etcdPort(LocalNode node) {
    return setting(ETCD_PORT)
        .filter(first -> first.matches("[1-9][0-9]{0,4}")) // the nodes reject invalid ports
        .map(first -> Integer.parseInt(first) + nodes.indexOf(node));
  }

  /** Assigns client ports from {@code basePort}, Raft ports 100 higher, admin ports 200 higher. */
  static List<LocalNode> layOut(int count, String host, int basePort) {
    if (count < 1 || count > NODES_MAX) {
      throw CommandFailed.usage(
          "--nodes " + count + " is not between 1 and " + NODES_MAX, "try: kv up --nodes 3");
    }
    if (basePort < BASE_PORT_MIN || basePort > BASE_PORT_MAX) {
      throw CommandFailed.usage(
          "--base-port " + basePort + " is not between " + BASE_PORT_MIN + " and " + BASE_PORT_MAX,
          "try: kv up --base-port 7400");
    }
    List<LocalNode> nodes = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      int port = basePort + i;
      nodes.add(new LocalNode("n" + (i + 1), host, port, port + RAFT_PORTS, port + ADMIN_PORTS));
    }
    return nodes;
  }

  /** Returns a copy with the given heap size and merged settings. An empty value removes a key. */
  LocalCluster with(String newHeap, Map<String, String> moreSettings) {
    var merged = new LinkedHashMap<>(settings);
    merged.putAll(moreSettings);
    merged.values().removeIf(String::isEmpty);
    return new LocalCluster(id, created, nodes, first, strongShards, newHeap, merged, regions);
  }

  /** Returns a copy that is extended to {@code count} nodes. The new nodes join the cluster. */
  LocalCluster withNodes(int count) {
    List<LocalNode> all = layOut(count, nodes.get(0).host(), nodes.get(0).clientPort());
    return new LocalCluster(id, created, all, first, strongShards, heap, settings, regions);
  }

  /** Returns a copy in simulated regions, or throws a usage error if it cannot have them. */
  LocalCluster in(RegionLayout layout) {
    if (settings.containsKey("region")) {
      throw CommandFailed.usage(
          "--set region: --regions assigns each node's region", "leave the setting out");
    }
    if (nodes.get(0).clientPort() + PROXY_PORTS + layout.regions().size() > 65536) {
      throw CommandFailed.usage(
          "--base-port leaves no room for the regions' proxies at PORT+" + PROXY_PORTS,
          "choose a lower port");
    }
    return new LocalCluster(
        id, created, nodes, first, strongShards, heap, settings, Optional.of(layout));
  }

  boolean hasAddress(String address) {
    return nodes.stream()
        .anyMatch(node ->
            address.equals(node.address()) || address.equals("localhost:" + node.clientPort()));
  }

  List<String> regionNames() {
    return regions.map(RegionLayout::regions).orElse(List.of());
  }

  void requireRegion(String region) {
    if (!regionNames().contains(region)) {
      throw CommandFailed.usage(
          "there is no region '" + region + "' in this cluster",
          "its regions: " + String.join(", ", regionNames()));
    }
  }

  Optional<String> regionOf(LocalNode node) {
    return regions.map(layout -> layout.regionOf(node.id()));
  }

  List<LocalNode> nodesIn(String region) {
    return nodes.stream().filter(node -> regionOf(node).equals(Optional.of(region))).toList();
  }

  int proxyPort(String region) {
    return nodes.get(0).clientPort() + PROXY_PORTS + regionNames().indexOf(region);
  }

  /** Returns the address of the proxy through which a region's nodes and clients connect. */
  String proxy(String region) {
    return LocalNode.HOST + ":" + proxyPort(region);
  }

  /** Returns the JVM option that places a process in a region. */
  String proxyOption(String region) {
    return "-D" + HttpProxy.PROPERTY + "=" + proxy(region);
  }

  LocalCluster withoutSettings() {
    return new LocalCluster(id, created, nodes, first, strongShards, heap, Map.of(), regions);
  }

  /** Returns the node with this ID, or throws a usage error. */
  LocalNode node(String nodeId) {
    return nodes.stream()
        .filter(node -> node.id().equals(nodeId))
        .findFirst()
        .orElseThrow(() ->
            CommandFailed.usage(
                "there is no node '" + nodeId + "' in this cluster",
                "its nodes: " + String.join(", ", nodes.stream().map(LocalNode::id).toList())));
  }
}
