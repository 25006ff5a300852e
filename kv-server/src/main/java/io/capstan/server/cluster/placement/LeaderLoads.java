package io.capstan.server.cluster.placement;

import io.capstan.peer.v1.HelloResponse;
import io.capstan.server.metadata.ClusterState;
import io.capstan.v1.Node;
import io.capstan.v1.Shard;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiPredicate;
import java.util.stream.Stream;

/**
 * The distribution of STRONG shard leaders, as seen by one node, and the transfer that improves it.
 * Only shards with slices count, and only nodes in regions that are as preferred as this one. Pure.
 *
 * <p>A node sheds a shard only if the final recipient is no more loaded than the node afterward,
 * which prevents oscillation. If no replica qualifies, the node starts a shortest augmenting path:
 * it transfers to a node that is then exactly as overloaded, but one transfer closer to a
 * recipient.
 */
final class LeaderLoads {
  private final String self;
  private final ClusterState state;
  private final Map<String, List<Shard>> led = new HashMap<>();
  private final Map<String, Integer> counts = new HashMap<>();

  /** A planned transfer of a shard's leadership to another node. */
  record Transfer(long lineage, String node) {}

  /** A chain of transfers, represented by its first one and the node at which it ends. */
  private record Path(Transfer first, String end) {}

  /** Combines the lineages that this node leads with the reports of the responsive nodes. */
  LeaderLoads(String self, ClusterState state, List<Long> own, Map<String, HelloResponse> hellos) {
    this.self = self;
    this.state = state;
    hellos.forEach((node, hello) -> {
      if (hello.getLedLineagesCount() > 0) {
        note(node, hello.getLedLineagesList());
      } else if (hello.hasLeads()) {
        counts.put(node, hello.getLeads()); // Release 2 reports only the number.
      }
    });
    note(self, own);
    LeaderRanks ranks = new LeaderRanks(state);
    counts.keySet().removeIf(node -> ranks.of(node) != ranks.of(self));
  }

  private void note(String node, List<Long> lineages) {
    List<Shard> shards =
        countedShards(state).filter(shard -> lineages.contains(shard.getLineage())).toList();
    led.put(node, shards);
    counts.put(node, shards.size());
  }

  private static Stream<Shard> countedShards(ClusterState state) {
    return state.shards().stream().filter(shard -> shard.getSlices() > 0);
  }

  /** Returns the nodes of the same rank as this one that have a replica of a shard with slices. */
  static List<Node> candidates(String self, ClusterState state) {
    LeaderRanks ranks = new LeaderRanks(state);
    return countedShards(state)
        .flatMap(shard -> shard.getReplicasList().stream())
        .distinct()
        .filter(id -> ranks.of(id) == ranks.of(self))
        .flatMap(id -> state.node(id).stream())
        .toList();
  }

  /** Returns true if the group is the source or target of the running migration. */
  static boolean isMigrating(ClusterState state, long lineage) {
    return state.migrations().stream()
        .limit(1)
        .flatMap(running -> Stream.of(running.getSource(), running.getTarget()))
        .anyMatch(shard -> state.shard(shard).getLineage() == lineage);
  }

  /** Returns true if some node should lead one more shard instead of this node. */
  boolean isOverloaded() {
    return counts.keySet().stream().anyMatch(this::isRecipient);
  }

  /**
   * Returns the transfer that this node should make now, if any.
   *
   * @param current tests whether a node has nearly all committed entries of a group. A longer path
   *     is no substitute for a lagging replica, because other nodes would route the shard back
   */
  Optional<Transfer> next(BiPredicate<Long, String> current) {
    return shortestPaths().stream()
        .filter(path -> current.test(path.first().lineage(), path.first().node()))
        .min(Comparator.comparingDouble(path -> load(path.end(), 1)))
        .map(Path::first);
  }

  private List<Path> shortestPaths() {
    Set<String> visited = new HashSet<>();
    List<Path> paths = transfersFrom(self).map(first -> new Path(first, first.node())).toList();
    while (!paths.isEmpty() && paths.stream().map(Path::end).noneMatch(this::isRecipient)) {
      paths.forEach(path -> visited.add(path.end()));
      paths =
          paths.stream()
              .filter(path -> wouldPassOn(path.end()))
              .flatMap(
                  path -> transfersFrom(path.end()).map(hop -> new Path(path.first(), hop.node())))
              .filter(path -> !visited.contains(path.end()))
              .distinct()
              .toList();
    }
    return paths.stream().filter(path -> isRecipient(path.end())).toList();
  }

  private Stream<Transfer> transfersFrom(String leader) {
    return led.getOrDefault(leader, List.of()).stream()
        .filter(shard -> !isMigrating(state, shard.getLineage()))
        .flatMap(shard ->
            shard.getReplicasList().stream().map(node -> new Transfer(shard.getLineage(), node)))
        .filter(hop -> !hop.node().equals(leader) && counts.containsKey(hop.node()));
  }

  private boolean isRecipient(String node) {
    return load(node, 1) <= load(self, -1);
  }

  private boolean wouldPassOn(String node) {
    return weight(node) == weight(self) && count(node) == count(self) - 1;
  }

  /** Returns the node's weighted leader count if it led {@code more} additional shards. */
  private double load(String node, int more) {
    return (double) (count(node) + more) / weight(node);
  }

  private int count(String node) {
    return counts.getOrDefault(node, 0);
  }

  private int weight(String node) {
    return state.node(node).map(Node::getWeight).filter(weight -> weight > 0).orElse(1);
  }
}
