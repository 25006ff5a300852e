package io.capstan.backup;

import io.capstan.client.shell.CommandFailed;
import io.capstan.v1.Shard;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/** A greedy, deterministic choice of few nodes that together hold all STRONG shards. */
final class ShardCover {
  private ShardCover() {}

  /**
   * Returns the available node that holds the most remaining shards, and those shards.
   *
   * @param left the shards that still have to be copied, at least one
   * @param lost the nodes that are unavailable
   * @param slow the nodes to avoid where a shard has another replica
   */
  static Map.Entry<String, List<Integer>> next(
      Collection<Shard> left, Set<String> lost, SlowNodes slow) {
    // Sorted, so that the next backup chooses the same nodes and can reuse their files.
    Map<String, List<Integer>> byNode = new TreeMap<>();
    for (Shard shard : left) {
      List<String> available =
          shard.getReplicasList().stream().filter(node -> !lost.contains(node)).toList();
      if (available.isEmpty()) {
        throw CommandFailed.unavailable(
            "no node that holds shard " + shard.getId() + " is available",
            "see: kv admin node list");
      }
      slow.preferred(available)
          .forEach(node -> byNode.computeIfAbsent(node, n -> new ArrayList<>()).add(shard.getId()));
    }
    Map.Entry<String, List<Integer>> best = null;
    for (Map.Entry<String, List<Integer>> node : byNode.entrySet()) {
      if (best == null || node.getValue().size() > best.getValue().size()) {
        best = node;
      }
    }
    if (best == null) {
      throw new IllegalArgumentException("no shard is left");
    }
    return best;
  }
}
