package io.capstan.server.strong.shard;

import io.capstan.v1.Shard;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.IntFunction;

/**
 * The node to ask first for each shard, shared by forwarded requests and internal commands. An
 * entry is only a hint: a node that does not lead refuses the request. Thread-safe.
 */
public final class LeaderCache {
  private final IntFunction<String> localReplicas;
  private final Map<Integer, String> hints = new ConcurrentHashMap<>();

  /** Creates a cache that defers to {@code localReplicas}, which implements {@link #known}. */
  public LeaderCache(IntFunction<String> localReplicas) {
    this.localReplicas = localReplicas;
  }

  /** Returns a shard's leader according to the local replica, or an empty string. */
  public String known(int shard) {
    return localReplicas.apply(shard);
  }

  /** Returns the known leader, or else the hint, or else an empty string. */
  public String likely(int shard) {
    String known = known(shard);
    return known.isEmpty() ? hints.getOrDefault(shard, "") : known;
  }

  /** Records that a node has served a request as the shard's leader. */
  public void confirm(int shard, String node) {
    hints.put(shard, node);
  }

  /** Moves the hint to the replica after {@code node}, unless it already names another node. */
  void skip(Shard shard, String node) {
    int index = shard.getReplicasList().indexOf(node) + 1;
    String next = shard.getReplicas(index % shard.getReplicasCount());
    hints.compute(shard.getId(), (id, hint) -> hint == null || hint.equals(node) ? next : hint);
  }
}
