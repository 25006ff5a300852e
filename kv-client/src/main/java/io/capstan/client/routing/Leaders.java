package io.capstan.client.routing;

import io.capstan.ring.ShardLayout;
import io.capstan.v1.Shard;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * A cache of each shard's leader, learned from responses and falling back to the cluster view. A
 * stale entry leads to a NOT_LEADER response. Thread-safe.
 */
public final class Leaders {
  private static final String UNKNOWN = "";

  private final Map<Integer, String> learned = new ConcurrentHashMap<>();
  private final Map<Integer, Serving> serving = new ConcurrentHashMap<>();

  /** The node that acknowledged a shard's latest write, and the count of leader changes seen. */
  private record Serving(String nodeId, int others) {}

  /** Returns the id of the presumed leader, or null if it is unknown. */
  public @Nullable String leader(Shard shard) {
    String leader = learned.getOrDefault(shard.getId(), shard.getLeader());
    return leader.equals(UNKNOWN) ? null : leader;
  }

  /** Records that a node acknowledged a write, which only the leader can do. */
  public void answered(int shard, String nodeId) {
    learn(shard, nodeId);
    Serving before = serving.get(shard);
    if (before == null || !before.nodeId().equals(nodeId)) {
      serving.put(shard, new Serving(nodeId, changes(shard) + 1));
    }
  }

  /** Returns how many times the node that acknowledges the shard's writes has changed. */
  public int changes(int shard) {
    Serving now = serving.get(shard);
    return now == null ? 0 : now.others();
  }

  /** Records a node as the leader, for example after a follower's hint. */
  public void learn(int shard, String nodeId) {
    if (!nodeId.equals(learned.get(shard))) {
      learned.put(shard, nodeId);
    }
  }

  /** Records that a node is not the leader, unless another node is already presumed to be. */
  public void refute(Shard shard, String nodeId) {
    if (nodeId.equals(leader(shard))) {
      learned.put(shard.getId(), UNKNOWN);
    }
  }

  /** Forgets the shards that merges have removed. */
  public void retain(ShardLayout layout) {
    learned.keySet().removeIf(shard -> layout.find(shard) == null);
    serving.keySet().removeIf(shard -> layout.find(shard) == null);
  }

  /** Makes unknown leaders fall back to the new view, which may be newer than the rejection. */
  public void viewChanged() {
    learned.values().removeIf(leader -> leader.equals(UNKNOWN));
  }
}
