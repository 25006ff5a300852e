package io.capstan.server.strong.log;

import io.capstan.runtime.Ticker;
import io.capstan.server.observability.stages.Breakdown;
import io.capstan.server.observability.stages.Timeline;
import io.capstan.server.observability.stages.Wait;
import io.capstan.v1.StageTime.Stage;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.function.LongFunction;

/**
 * The record of what a leader's oldest unapplied entry has been waiting for: the leader's disk, the
 * followers, or the apply thread. Every later entry and every queued write waits for the same. The
 * disk and the followers work in parallel, so replication is the time that remains after the sync.
 * Thread-safe.
 */
public final class LogProgress implements Wait {
  /** Enough for twice the entries that can be in flight, with four periods each. */
  private static final int PERIODS = 512;

  private final Ticker ticker;

  // Guarded by this.
  private final Timeline timeline = new Timeline(PERIODS);
  private LongFunction<List<String>> lacking = index -> List.of();
  private long appended = -1;
  private long synced = -1;
  private long replicated = -1;
  private long applied = -1;

  public LogProgress(Ticker ticker) {
    this.ticker = ticker;
  }

  /** Sets the function that lists the voters' nodes that lack an entry. It must take no lock. */
  public synchronized void setFollowers(LongFunction<List<String>> lacking) {
    this.lacking = lacking;
  }

  /** Records that this replica, as the leader, is about to append an entry. */
  public synchronized void appended(long index) {
    appended = index;
    // An earlier entry with this index may have been truncated.
    synced = Math.min(synced, index - 1);
    replicated = Math.min(replicated, index - 1);
    update();
  }

  public synchronized void synced(long index) {
    synced = index;
    update();
  }

  /** Records that a follower's acknowledgment has given the entries up to an index a majority. */
  public synchronized void replicated(long index, String follower) {
    if (index > applied && timeline.stage() == Stage.STAGE_REPLICATION) {
      List<String> awaited = new ArrayList<>(lacking.apply(applied + 1));
      awaited.add(follower);
      timeline.rename(names(awaited));
    }
    replicated = index;
    update();
  }

  public synchronized void applied(long index) {
    applied = index;
    update();
  }

  /** Records that this replica no longer leads. */
  public synchronized void steppedDown() {
    appended = -1;
    update();
  }

  private void update() {
    Stage stage = stageOfOldest();
    if (stage == timeline.stage()) {
      return;
    }
    String awaited = stage == Stage.STAGE_REPLICATION ? names(lacking.apply(applied + 1)) : "";
    boolean hasNoFollowers = stage == Stage.STAGE_REPLICATION && awaited.isEmpty();
    timeline.enter(hasNoFollowers ? Stage.STAGE_APPLY : stage, awaited, ticker.nanos());
  }

  private Stage stageOfOldest() {
    if (appended <= applied) {
      return Timeline.IDLE;
    }
    if (synced <= applied) {
      return Stage.STAGE_LOG_SYNC;
    }
    return replicated <= applied ? Stage.STAGE_REPLICATION : Stage.STAGE_APPLY;
  }

  private static String names(List<String> nodes) {
    List<String> sorted = new ArrayList<>(nodes);
    Collections.sort(sorted);
    return String.join(", ", sorted);
  }

  @Override
  public synchronized void explain(long fromNanos, long toNanos, Breakdown into) {
    timeline.explain(fromNanos, toNanos, into, Wait.QUEUE);
  }
}
