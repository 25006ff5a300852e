package io.capstan.server.strong.shard;

import io.capstan.log.v1.ShardEntry;
import io.capstan.protocol.Feature;
import io.capstan.runtime.Poll;
import io.capstan.runtime.Ticker;
import io.capstan.server.clock.PeerClocks;
import io.capstan.server.metadata.ClusterState;
import io.capstan.server.strong.log.ShardClock;
import java.time.Duration;
import java.time.InstantSource;
import java.util.function.Supplier;

/**
 * The wall clock that a majority of the nodes agrees on (state-machine.md R9). It reads the local
 * clock if that is close to the majority's time, and the majority's time otherwise. A single skewed
 * clock therefore neither moves shard time nor blocks writes. Thread-safe.
 */
public final class ClusterClock implements ShardClock {
  private static final long TOLERANCE_MILLIS = 500;

  /**
   * Maximum time that the first entry waits for a peer's clock reading. A leader normally has a
   * reading long before it writes. Later entries never wait, so a single node keeps serving while a
   * second one joins.
   */
  private static final Duration FIRST_READING_MAX = Duration.ofSeconds(2);

  private static final Duration POLL = Duration.ofMillis(10);

  private final InstantSource local;
  private final PeerClocks peers;
  private final Supplier<ClusterState> cluster;
  private final Ticker ticker;
  private volatile boolean stamped;

  public ClusterClock(
      InstantSource local, PeerClocks peers, Supplier<ClusterState> cluster, Ticker ticker) {
    this.local = local;
    this.peers = peers;
    this.cluster = cluster;
    this.ticker = ticker;
  }

  @Override
  public long millis() {
    long localMillis = local.millis();
    long majority = peers.majorityMillis().orElse(localMillis);
    return Math.abs(localMillis - majority) <= TOLERANCE_MILLIS ? localMillis : majority;
  }

  @Override
  public boolean isConfirmed() {
    return cluster.get().nodes().size() == 1 || peers.mostAgreeOn(millis(), 2 * TOLERANCE_MILLIS);
  }

  @Override
  public void stamp(ShardEntry.Builder entry, Supplier<Duration> leaderAge) {
    if (!stamped) {
      var unused =
          new Poll(ticker, POLL)
              .until(
                  FIRST_READING_MAX,
                  () -> cluster.get().nodes().size() <= 1 || peers.majorityMillis().isPresent());
      stamped = true;
    }
    peers.recordUse();
    entry.setTimeMillis(millis());
    if (cluster.get().supports(Feature.LEADER_AGE)) {
      entry.setLeaderAgeMillis(leaderAge.get().toMillis());
    }
    entry.setRepeatsExpiry(cluster.get().supports(Feature.REPEATED_EXPIRY));
    entry.setSharesExpiringChecks(cluster.get().supports(Feature.SHARED_EXPIRING_CHECKS));
  }
}
