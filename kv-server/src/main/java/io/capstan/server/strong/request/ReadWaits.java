package io.capstan.server.strong.request;

import io.capstan.runtime.Ticker;
import io.capstan.server.observability.stages.Breakdown;
import io.capstan.server.observability.stages.Timeline;
import io.capstan.server.observability.stages.Wait;
import io.capstan.server.strong.raft.GroupReplica;
import io.capstan.v1.StageTime.Stage;

/**
 * The record of what a replica's reads have been waiting for before their read points: on a leader
 * its rounds of confirmation, and on a follower the replication from its leader. Thread-safe.
 */
final class ReadWaits implements Wait {
  private static final int PERIODS = 2 * RoundQueue.ROUNDS_MAX;

  private final GroupReplica group;
  private final boolean readsThroughLog;
  private final Ticker ticker;

  // Guarded by this.
  private final Timeline rounds = new Timeline(PERIODS);
  private int inFlight;

  ReadWaits(GroupReplica group, boolean readsThroughLog, Ticker ticker) {
    this.group = group;
    this.readsThroughLog = readsThroughLog;
    this.ticker = ticker;
  }

  synchronized void roundBegan() {
    if (inFlight++ == 0) {
      rounds.enter(Stage.STAGE_REPLICATION, "", ticker.nanos());
    }
  }

  synchronized void roundEnded(String awaited) {
    rounds.rename(awaited);
    rounds.enter(--inFlight > 0 ? Stage.STAGE_REPLICATION : Timeline.IDLE, awaited, ticker.nanos());
  }

  @Override
  public void explain(long fromNanos, long toNanos, Breakdown into) {
    Wait betweenRounds = group.leads() ? this::explainAtLeader : this::explainAtFollower;
    synchronized (this) {
      rounds.explain(fromNanos, toNanos, into, betweenRounds);
    }
  }

  /** Names both nodes, because the follower's own disk may be what keeps it behind. */
  private void explainAtFollower(long fromNanos, long toNanos, Breakdown into) {
    String leader = group.leaderNodeId();
    into.add(
        Stage.STAGE_REPLICATION,
        toNanos - fromNanos,
        leader.isEmpty() ? "" : leader + ", " + group.nodeId());
  }

  /** A confirmed read waits only for committed entries, and so never for a sync or a follower. */
  private void explainAtLeader(long fromNanos, long toNanos, Breakdown into) {
    if (readsThroughLog) {
      group.progress().explain(fromNanos, toNanos, into);
      return;
    }
    Breakdown log = new Breakdown();
    group.progress().explain(fromNanos, toNanos, log);
    long applying = log.nanos(Stage.STAGE_APPLY);
    into.add(Stage.STAGE_APPLY, applying, "");
    into.add(Stage.STAGE_QUEUE, toNanos - fromNanos - applying, "");
  }
}
