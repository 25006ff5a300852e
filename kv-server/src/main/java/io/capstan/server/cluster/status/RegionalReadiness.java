package io.capstan.server.cluster.status;

import io.capstan.runtime.Ticker;
import io.capstan.server.metadata.ClusterState;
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
 * leaders, on which rolling restarts rely. Only a current cut excuses a failed replica, or the
 * snapshots of a restarted node. Thread-safe.
 */
public final class RegionalReadiness {
  /** The grace period, which outlasts confirming a cut or finding the leaders after one. */
  private static final long GRACE_NANOS = TimeUnit.SECONDS.toNanos(20);

  /** The time for a node that has just started to reach its peers. */
  private static final long CONFIRM_NANOS = TimeUnit.SECONDS.toNanos(3);

  /** The state of the node's STRONG replicas. */
  enum Shards {
    SERVING,
    RECEIVING_SNAPSHOT,
    UNAVAILABLE,
    /** A replica or its last snapshot transfer has failed. */
    FAILED
  }

  private final String self;
  private final Predicate<String> reachable;
  private final Ticker ticker;

  // Guarded by this.
  private @Nullable Long cutSinceNanos;
  private long electionUntilNanos;
  private long recoveryUntilNanos;
  private boolean hasServed;

  /** False if the last cut may only have been a slow start. */
  private boolean servedBeforeCut;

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
    boolean hasRegion = reachesMajority(neighbors(state));
    boolean cutOff = confirmsCut(hasRegion && !reachesVoters(state), now);
    boolean recovering = recoveryUntilNanos - now > 0;
    boolean catchingUp = shards == Shards.RECEIVING_SNAPSHOT && recovering && servedBeforeCut;
    if (cutOff || catchingUp) {
      recoveryUntilNanos = now + GRACE_NANOS;
    }
    if (shards == Shards.SERVING) {
      hasServed = true;
      electionUntilNanos = now + GRACE_NANOS;
      return true;
    }
    boolean electing = shards == Shards.UNAVAILABLE && (recovering || electionUntilNanos - now > 0);
    return hasRegion && (cutOff || catchingUp || electing);
  }

  private boolean reachesVoters(ClusterState state) {
    return state.shards().stream()
        .map(Shard::getReplicasList)
        .filter(voters -> voters.contains(self))
        .allMatch(this::reachesMajority);
  }

  private boolean confirmsCut(boolean suspected, long now) {
    if (!suspected) {
      cutSinceNanos = null;
      return false;
    }
    if (cutSinceNanos == null) {
      cutSinceNanos = now;
      servedBeforeCut = hasServed;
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
