package io.capstan.server.cluster.status;

import io.capstan.runtime.Ticker;
import io.capstan.server.cluster.metadata.ClusterState;
import io.capstan.v1.Node;
import io.capstan.v1.Shard;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The rule that keeps a cut-off region in its load balancer, because it still serves local quorums.
 * A node that reaches most of its region stays ready without its STRONG shards while a cut may be
 * beginning, during the cut, and until it has caught up. After an ordinary restart it waits for its
 * leaders, on which rolling restarts rely. Thread-safe.
 */
public final class RegionalReadiness {
  /** Longer than it takes to detect and confirm a cut, or to find the leaders after one. */
  private static final long GRACE_NANOS = TimeUnit.SECONDS.toNanos(20);

  /** The time for a node that has just started to reach its peers. */
  private static final long CONFIRM_NANOS = TimeUnit.SECONDS.toNanos(3);

  /** The state of the node's STRONG replicas. */
  enum Shards {
    SERVING,
    RECEIVING_SNAPSHOT,
    UNAVAILABLE
  }

  private final String self;
  private final Predicate<String> reachable;
  private final Ticker ticker;

  // Guarded by this.
  private @Nullable Long cutSinceNanos;
  private long electionUntilNanos;
  private long recoveryUntilNanos;

  public RegionalReadiness(String self, Predicate<String> responding, Ticker ticker) {
    this.self = self;
    this.reachable = responding.or(self::equals);
    this.ticker = ticker;
    this.electionUntilNanos = ticker.nanos();
    this.recoveryUntilNanos = electionUntilNanos;
  }

  /** Returns true if the shards' state allows readiness. Must be called about every second. */
  synchronized boolean accepts(ClusterState state, Shards shards) {
    if (state.metadata().getRegionsCount() < 2) {
      return shards == Shards.SERVING;
    }
    long now = ticker.nanos();
    if (isCutOff(state, now)
        || (shards == Shards.RECEIVING_SNAPSHOT && recoveryUntilNanos - now > 0)) {
      recoveryUntilNanos = now + GRACE_NANOS;
    }
    if (shards == Shards.SERVING) {
      electionUntilNanos = now + GRACE_NANOS;
      return true;
    }
    boolean electing = shards == Shards.UNAVAILABLE && electionUntilNanos - now > 0;
    return (electing || recoveryUntilNanos - now > 0) && reachesMajority(neighbors(state));
  }

  private boolean isCutOff(ClusterState state, long now) {
    if (state.shards().stream()
        .map(Shard::getReplicasList)
        .filter(voters -> voters.contains(self))
        .allMatch(this::reachesMajority)) {
      cutSinceNanos = null;
      return false;
    }
    if (cutSinceNanos == null) {
      cutSinceNanos = now;
    }
    return now - cutSinceNanos >= CONFIRM_NANOS;
  }

  private List<String> neighbors(ClusterState state) {
    return state.nodes().stream()
        .filter(node -> node.getRegion().equals(state.regionOf(self)))
        .map(Node::getId)
        .toList();
  }

  private boolean reachesMajority(List<String> nodes) {
    return 2 * nodes.stream().filter(reachable).count() > nodes.size();
  }
}
