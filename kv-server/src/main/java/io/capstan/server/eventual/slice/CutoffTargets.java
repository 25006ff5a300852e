package io.capstan.server.eventual.slice;

import io.capstan.peer.v1.ReplicaAnswer;
import io.capstan.server.metadata.ClusterState;
import io.capstan.v1.Keyspace;
import io.capstan.v1.Mode;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/**
 * The GC cutoffs that keyspaces must reach even without garbage, because the regional marks of
 * sessions lapse only by the cutoff (tombstones.md Q4). A target passes the last write, so rounds
 * stop for an idle keyspace. A new leader assumes that each keyspace has just changed. Not
 * thread-safe.
 */
final class CutoffTargets {
  private static final long INTERVAL_MILLIS_MAX = Duration.ofMinutes(2).toMillis();

  private final long retentionMillis;
  private Map<Integer, Target> targets = Map.of();

  private record Target(long digest, long millis) {}

  CutoffTargets(Duration retention) {
    this.retentionMillis = retention.toMillis();
  }

  /** Raises the targets of the keyspaces whose rows have changed since the last call. */
  void observe(ClusterState state, List<ReplicaAnswer> answers, long throughMillis) {
    // The cutoff trails the clock by the retention, which is at least twice the lead of any stamp.
    long afterAllStamps = throughMillis + 2 * retentionMillis;
    Map<Integer, Target> current = new TreeMap<>();
    for (Keyspace keyspace : state.metadata().getKeyspacesList()) {
      int id = keyspace.getIncarnation();
      Target target = targets.get(id);
      if (keyspace.getMode() == Mode.MODE_EVENTUAL && state.hasRegions()) {
        long digest =
            answers.stream()
                .mapToLong(each -> each.getRemovable().getDigestsOrDefault(id, 0))
                .sum();
        // With one region left, only marks from before the others were retired can remain.
        if (target == null || (target.digest != digest && state.metadata().getRegionsCount() > 1)) {
          target = new Target(digest, afterAllStamps);
        }
        current.put(id, target);
      }
    }
    targets = current;
  }

  Set<Integer> keyspaces() {
    return targets.keySet();
  }

  /** Returns true if a slice with the given cutoff needs a round up to {@code throughMillis}. */
  boolean isDue(int keyspace, long cutoffMillis, long throughMillis) {
    Target target = targets.get(keyspace);
    return target != null
        && cutoffMillis < target.millis
        && throughMillis - cutoffMillis >= Math.min(INTERVAL_MILLIS_MAX, retentionMillis);
  }
}
