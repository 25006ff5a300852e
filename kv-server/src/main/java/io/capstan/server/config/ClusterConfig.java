package io.capstan.server.config;

import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The cluster that this node belongs to, and how the node enters it. Exactly one of the two lists
 * is non-empty.
 *
 * @param clusterId the cluster's name; nodes of different clusters reject each other
 * @param initialNodes the nodes that bootstrap the cluster
 * @param joinSeeds nodes of a running cluster to join
 * @param strongShards the number of Raft groups into which the token space is divided
 * @param replication the number of replicas of each shard
 * @param replaceAfter how long a member must be unresponsive before a spare replaces it; zero
 *     disables replacement
 * @param rejoin whether the node rejoins automatically after losing its disk
 * @param discovery a DNS name that resolves to all nodes, which lets them share one configuration
 * @param bootstrap whether the initial nodes may form a new cluster
 */
public record ClusterConfig(
    String clusterId,
    List<InitialNode> initialNodes,
    List<HostPort> joinSeeds,
    int strongShards,
    int replication,
    Duration replaceAfter,
    boolean rejoin,
    Optional<HostPort> discovery,
    boolean bootstrap) {
  static final Setting<String> CLUSTER_ID =
      Setting.required(
          "cluster-id",
          ValueTypes.name(),
          "the cluster's name, the same on every node",
          "with a default, two clusters could mistake each other's nodes for their own");

  static final Setting<List<InitialNode>> INITIAL_NODES =
      Setting.of(
          "initial-nodes",
          ValueTypes.listOf(ValueTypes.initialNode()),
          "",
          "the nodes that form a new cluster; every one of them needs the same list",
          "a node either forms a new cluster (initial-nodes) or joins a running one (join)");

  static final Setting<List<HostPort>> JOIN =
      Setting.of(
          "join",
          ValueTypes.listOf(ValueTypes.hostPort()),
          "",
          "addresses of one or more nodes of the running cluster to join",
          "a node either forms a new cluster (initial-nodes) or joins a running one (join)");

  static final Setting<Integer> STRONG_SHARDS =
      Setting.of(
          "strong-shards",
          ValueTypes.integer(1, 64),
          "1",
          "initial number of shards (Raft groups) for STRONG keyspaces. A number above"
              + " 1 turns off the shard policy, which splits shards automatically. You can"
              + " change the shards and the policy later with kv admin shard",
          "each group has its own threads and log, and more groups mean smaller batches");

  static final Setting<Integer> REPLICATION =
      Setting.of(
          "replication",
          ValueTypes.integer(1, 7),
          "3",
          "initial number of replicas per shard, at most one per node. You can change"
              + " it later with kv admin replication",
          "survives the loss of one node");

  static final Setting<Duration> REPLACE_AFTER =
      Setting.of(
          "replace-after",
          ValueTypes.duration("0", "24h"),
          "0",
          "time after which an unresponsive node is replaced by a spare, which is a"
              + " member that holds no data. 0 means never, and any other value must be at"
              + " least 10s. Use the same value on every node",
          "a restart should not trigger a transfer of all the node's data");

  static final Setting<Boolean> REJOIN =
      Setting.of(
          "rejoin",
          ValueTypes.bool(),
          "false",
          "whether a member that starts with an empty directory at its old address"
              + " rejoins automatically, and fetches its data from the others. If false, allow"
              + " each rejoin with kv admin node rejoin",
          "an empty directory may be a volume that failed to mount");

  static final Setting<Optional<HostPort>> DISCOVERY =
      Setting.of(
          "discovery",
          ValueTypes.optionalHostPort(),
          "",
          "a DNS name that resolves to the addresses of all nodes, with their port. A"
              + " node that is not in initial-nodes joins through these addresses. No new"
              + " cluster is formed while any of these nodes belongs to one",
          "needed only if all nodes share one configuration, as in a Kubernetes StatefulSet");

  static final Setting<Boolean> BOOTSTRAP =
      Setting.of(
          "bootstrap",
          ValueTypes.bool(),
          "true",
          "whether the initial nodes form a new cluster when all of their directories"
              + " are empty. If false, they wait to join an existing cluster, which requires"
              + " the setting discovery",
          "needed for the first start. Afterward, false keeps emptied nodes from"
              + " forming a second cluster");

  private static final Duration REPLACE_AFTER_MIN = Duration.ofSeconds(10);

  static final Section SECTION =
      new Section(
          "Cluster",
          List.of(
              CLUSTER_ID,
              INITIAL_NODES,
              JOIN,
              STRONG_SHARDS,
              REPLICATION,
              REPLACE_AFTER,
              REJOIN,
              DISCOVERY,
              BOOTSTRAP),
          List.of());

  /** Requires exactly one list, distinct IDs and addresses, and a valid {@code replaceAfter}. */
  public ClusterConfig {
    initialNodes = List.copyOf(initialNodes);
    joinSeeds = List.copyOf(joinSeeds);
    requireExactlyOne(initialNodes, joinSeeds);
    requireDistinct(initialNodes);
    if (!bootstrap && joinSeeds.isEmpty() && discovery.isEmpty()) {
      throw new ConfigException(
          "bootstrap is false, but discovery is not set. Set it, or replace initial-nodes with join.");
    }
    if (!replaceAfter.isZero() && replaceAfter.compareTo(REPLACE_AFTER_MIN) < 0) {
      throw new ConfigException(
          "%s is %d ms. Give at least %d s, or 0 for never."
              .formatted(
                  REPLACE_AFTER.key(), replaceAfter.toMillis(), REPLACE_AFTER_MIN.toSeconds()));
    }
  }

  static ClusterConfig of(Values values) {
    return new ClusterConfig(
        values.get(CLUSTER_ID),
        values.get(INITIAL_NODES),
        values.get(JOIN),
        values.get(STRONG_SHARDS),
        values.get(REPLICATION),
        values.get(REPLACE_AFTER),
        values.get(REJOIN),
        values.get(DISCOVERY),
        values.get(BOOTSTRAP));
  }

  /** Returns whether the node may form a new cluster if its directory is empty. */
  public boolean mayBootstrap(String nodeId) {
    return bootstrap && isInitial(nodeId);
  }

  private boolean isInitial(String nodeId) {
    return initialNodes.stream().anyMatch(node -> node.id().equals(nodeId));
  }

  /** Returns the listed addresses through which the node can join or rejoin. */
  public List<String> seedsFor(String nodeId) {
    Stream<HostPort> others =
        initialNodes.stream().filter(node -> !node.id().equals(nodeId)).map(InitialNode::address);
    return Stream.concat(joinSeeds.stream(), others).map(HostPort::toString).toList();
  }

  /** Throws {@link ConfigException} if a node without seeds is not one of the initial nodes. */
  void requirePlanFor(String nodeId) {
    if (joinSeeds.isEmpty() && discovery.isEmpty() && !isInitial(nodeId)) {
      throw new ConfigException(
          "%s is %s, but %s names only %s. Add %s=host:port to it on every node, or use %s."
              .formatted(
                  NodeConfig.ID.key(),
                  nodeId,
                  INITIAL_NODES.key(),
                  ids(initialNodes),
                  nodeId,
                  JOIN.flag()));
    }
  }

  private static void requireExactlyOne(List<InitialNode> initial, List<HostPort> seeds) {
    if (initial.isEmpty() == seeds.isEmpty()) {
      throw new ConfigException(
          "%s of %s and %s are set. Give %s=id=host:port,… to form a new cluster, or %s=host:port,…"
                  .formatted(
                      initial.isEmpty() ? "None" : "Both",
                      INITIAL_NODES.key(),
                      JOIN.key(),
                      INITIAL_NODES.flag(),
                      JOIN.flag())
              + " to join a running one.");
    }
  }

  private static void requireDistinct(List<InitialNode> initial) {
    Set<String> ids = new HashSet<>();
    Set<HostPort> addresses = new HashSet<>();
    for (InitialNode node : initial) {
      if (!ids.add(node.id()) || !addresses.add(node.address())) {
        throw new ConfigException(
            "%s lists %s=%s, which duplicates another node's id or address. Give each node its own."
                .formatted(INITIAL_NODES.key(), node.id(), node.address()));
      }
    }
  }

  private static String ids(List<InitialNode> nodes) {
    return nodes.stream().map(InitialNode::id).collect(Collectors.joining(", "));
  }
}
