package io.capstan.server.eventual.slice;

import io.capstan.server.clock.PeerClocks;
import io.capstan.server.eventual.antientropy.Rebuild;
import io.capstan.server.eventual.hints.HintStore;
import io.capstan.server.eventual.quorum.QuorumOperations;
import io.capstan.server.eventual.replica.ArrivingRows;
import io.capstan.server.eventual.replica.Completeness;
import io.capstan.server.eventual.replica.ReplicaWriter;
import io.capstan.server.eventual.replica.SliceRows;
import io.capstan.server.metadata.MembershipView;
import io.capstan.server.storage.StoreException;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;

/**
 * The state of this node's EVENTUAL replicas, as reported to operators and the readiness check.
 * Thread-safe.
 */
public final class EventualStatus {
  private final String self;
  private final MembershipView view;
  private final ReplicaWriter writer;
  private final SliceRows rows;
  private final ArrivingRows arriving;
  private final HintStore hints;
  private final Completeness completeness;
  private final Rebuild rebuild;
  private final RegionLag lag;
  private final QuorumOperations quorum;
  private final PeerClocks clocks;

  public EventualStatus(
      String self,
      MembershipView view,
      ReplicaWriter writer,
      SliceRows rows,
      ArrivingRows arriving,
      HintStore hints,
      Completeness completeness,
      Rebuild rebuild,
      RegionLag lag,
      QuorumOperations quorum,
      PeerClocks clocks) {
    this.self = self;
    this.view = view;
    this.writer = writer;
    this.rows = rows;
    this.arriving = arriving;
    this.hints = hints;
    this.completeness = completeness;
    this.rebuild = rebuild;
    this.lag = lag;
    this.quorum = quorum;
    this.clocks = clocks;
  }

  /** Returns the bytes received in slice transfers since the node started. */
  public long copiedBytes() {
    return arriving.bytes();
  }

  /** Returns the approximate size of the rows on disk, or 0 while the store is not open. */
  public long diskBytes() {
    try {
      return rows.diskBytes();
    } catch (StoreException notOpen) {
      return 0;
    }
  }

  /** Returns, for each other region, the age of the oldest write from this node that it lacks. */
  public Map<String, Duration> regionLag() {
    return lag.byRegion();
  }

  /** Returns the number of pending hints for each target node or region. */
  public Map<String, Long> hints() {
    return hints.pending();
  }

  /** Returns the reason why rows cannot be written, or empty if they can. */
  public Optional<String> failure() {
    return writer
        .failure()
        .map(cause -> "rows of EVENTUAL keyspaces cannot be written now: " + cause);
  }

  /** Returns why this node is excluded from quorums and how to recover, or empty if it is not. */
  public Optional<String> incomplete() {
    return completeness
        .loss()
        .map(loss ->
            "the node has lost rows of EVENTUAL keyspaces (%s) and does not count toward quorums until it has rebuilt them from the other replicas%s. If they have lost the rows too, or there are no other replicas, start the node with eventual-accept-loss=%s to continue with the remaining rows"
                .formatted(
                    loss.found(),
                    rebuild.obstacle().map(why -> " (" + why + ")").orElse(""),
                    loss.id()));
  }

  /**
   * Returns a reason if the node has not yet tried to reach all peers or to read their clocks. An
   * unreachable peer delays readiness only briefly.
   */
  public Optional<String> notReady() {
    if (!clocks.hasTried() && reachable() < view.others(self).size()) {
      return Optional.of("the node has not connected to all other replicas yet");
    }
    return clocks.isSettled()
        ? Optional.empty()
        : Optional.of("the node has not compared its clock with all other nodes yet");
  }

  /** Returns the number of other members whose replica is reachable. */
  public long reachable() {
    return view.others(self).stream().filter(quorum::isReachable).count();
  }
}
