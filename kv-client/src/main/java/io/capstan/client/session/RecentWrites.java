package io.capstan.client.session;

import io.capstan.ring.ShardLayout;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * The ticker time of a session's latest acknowledged write in each STRONG shard. It guides routing
 * only, and no guarantee depends on it. Thread-safe.
 */
public final class RecentWrites {
  private final Map<Integer, Long> latestNanos = new ConcurrentHashMap<>();

  public void add(int shard, long nowNanos) {
    if (latestNanos.size() > ShardLayout.SHARDS_MAX) {
      latestNanos.clear(); // some of the shards have been removed
    }
    latestNanos.put(shard, nowNanos);
  }

  public boolean hasAnyAfter(int shard, long nanos) {
    Long latest = latestNanos.get(shard);
    return latest != null && latest - nanos > 0;
  }
}
