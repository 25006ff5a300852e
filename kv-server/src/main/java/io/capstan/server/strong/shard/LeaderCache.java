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
  private final Map<Integer, String> confirmed = new ConcurrentHashMap<>();

  /**
   * Only for internal commands, which are repeatable. A client's write to a guessed node that is
   * down could end with an unknown outcome.
   */
  private final Map<Integer, String> guesses = new ConcurrentHashMap<>();

  /** Creates a cache that defers to {@code localReplicas}, which implements {@link #known}. */
  public LeaderCache(IntFunction<String> localReplicas) {
    this.localReplicas = localReplicas;
  }

  /** Returns a shard's leader according to the local replica, or an empty string. */
  public String known(int shard) {
    return localReplicas.apply(shard);
  }

  /** Returns the known leader, or else the last confirmed one, or else an empty string. */
  public String likely(int shard) {
    String known = known(shard);
    return known.isEmpty() ? confirmed.getOrDefault(shard, "") : known;
  }

  /** Records that a node has served a request as the shard's leader. */
  public void confirm(int shard, String node) {
    confirmed.put(shard, node);
    guesses.remove(shard);
  }

  /** Like {@link #likely}, but avoids a node that {@link #skip} has passed over. */
  String firstForCommand(int shard) {
    String guess = guesses.get(shard);
    return guess != null && known(shard).isEmpty() ? guess : likely(shard);
  }

  /** Directs commands to the replica after {@code node}, unless they go elsewhere already. */
  void skip(Shard shard, String node) {
    int index = shard.getReplicasList().indexOf(node) + 1;
    String next = shard.getReplicas(index % shard.getReplicasCount());
    guesses.compute(
        shard.getId(),
        (id, guess) -> {
          String first = guess != null ? guess : confirmed.getOrDefault(id, node);
          return first.equals(node) ? next : guess;
        });
  }
}
