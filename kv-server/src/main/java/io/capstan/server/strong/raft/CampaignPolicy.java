package io.capstan.server.strong.raft;

import io.capstan.runtime.Ticker;
import io.capstan.server.scheduling.DiskStalls;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * The rules for when a replica may campaign and how long it waits for votes, given its node's disk.
 * An election takes a sync on the candidate and then one on each voter, so fixed timeouts would
 * elect nobody on slow disks. Safety depends on none of these rules. Thread-safe.
 */
public final class CampaignPolicy {
  /** The longest wait for a vote. */
  public static final Duration VOTE_TIMEOUT_MAX = Duration.ofSeconds(60);

  /** The election timeouts without a leader after which a replica that stands aside campaigns. */
  private static final int LAST_RESORT_TIMEOUTS = 5;

  private static final int DOUBLINGS_MAX = 4;

  private final DiskStalls disk;
  private final Ticker ticker;
  private final Duration electionTimeout;
  private final AtomicInteger votesInProgress = new AtomicInteger();
  private final AtomicInteger concessions = new AtomicInteger();
  private volatile boolean standsAside;
  private volatile long leaderKnownNanos;
  private volatile long deferredUntilNanos;

  // Guarded by this.
  private long timedOutTerm;
  private int doublings;

  public CampaignPolicy(DiskStalls disk, Ticker ticker, Duration electionTimeout) {
    this.disk = disk;
    this.ticker = ticker;
    this.electionTimeout = electionTimeout;
    this.leaderKnownNanos = ticker.nanos();
    this.deferredUntilNanos = leaderKnownNanos;
  }

  DiskStalls disk() {
    return disk;
  }

  /** Returns true if the disk is stalled and a majority of the group's voters is healthier. */
  public boolean standsAside() {
    return standsAside;
  }

  public void standAside(boolean aside) {
    standsAside = aside;
  }

  /**
   * Returns true if the replica may ask for votes. One that stands aside may as a last resort,
   * because the others might need its log.
   */
  public boolean mayCampaign() {
    long now = ticker.nanos();
    return votesInProgress.get() == 0
        && now - deferredUntilNanos >= 0
        && (!standsAside
            || now - leaderKnownNanos > LAST_RESORT_TIMEOUTS * electionTimeout.toNanos());
  }

  /** Defers campaigns while the candidate persists its term, assuming a disk like this one. */
  public void preVoteGranted() {
    deferredUntilNanos = ticker.nanos() + syncAllowance().toNanos();
  }

  /**
   * Abandons the pre-vote in flight, if any, in favor of a rival. Two candidates that granted each
   * other's pre-votes would otherwise split the vote, and then wait for the silent leader's.
   */
  public void concede() {
    concessions.incrementAndGet();
  }

  /** Returns a count that changes when the pre-vote in flight is abandoned. */
  public int concessions() {
    return concessions.get();
  }

  public void beginVote() {
    votesInProgress.incrementAndGet();
  }

  public void endVote() {
    votesInProgress.decrementAndGet();
  }

  /** Returns the time to wait for a vote. It doubles after each election that a voter missed. */
  public synchronized Duration voteTimeout() {
    return electionTimeout.multipliedBy(1L << doublings).plus(syncAllowance());
  }

  public synchronized void voteTimedOut(long term) {
    if (term > timedOutTerm) {
      timedOutTerm = term;
      doublings = Math.min(doublings + 1, DOUBLINGS_MAX);
    }
  }

  public synchronized void leaderKnown() {
    leaderKnownNanos = ticker.nanos();
    doublings = 0;
  }

  /**
   * Allows for two syncs, within a limit: the latency is still high just after a hang has ended.
   */
  private Duration syncAllowance() {
    return Duration.ofNanos(
        Math.min(2 * disk.latency().toNanos(), LAST_RESORT_TIMEOUTS * DiskStalls.LIMIT.toNanos()));
  }
}
