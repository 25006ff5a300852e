package io.capstan.server.strong.raft.election;

import io.capstan.runtime.Futures;
import io.capstan.server.strong.log.RaftSettings;
import io.capstan.server.strong.raft.Candidacy;
import io.capstan.server.strong.raft.RaftGroup;
import io.capstan.server.strong.raft.transport.RaftLinks;
import io.capstan.server.strong.raft.transport.RaftLoop;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.random.RandomGenerator;
import org.apache.ratis.server.RaftServer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A replica's election timer, which runs from the last contact and campaigns until a leader is
 * known. Ratis's own timer checks only once per timeout, and so can take twice as long.
 *
 * <p>A former leader first checks that a majority answers it. If it could send but not receive, its
 * pre-votes would keep resetting the timers of the others.
 *
 * <p>Thread safety: one step runs at a time, on the event loop unless it needs the division's lock,
 * which Ratis holds across syncs.
 */
public final class ElectionTimer {
  private static final Logger LOG = LoggerFactory.getLogger(ElectionTimer.class);

  /** The lateness that indicates a pause of this process, during which silence proves nothing. */
  private static final long PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(300);

  private static final long RETRY_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

  private final RaftGroup group;
  private final RaftServer.Division replica;
  private final RaftSettings.Elections timeouts;
  private final RaftLinks links;
  private final RaftLoop loop;
  private final RandomGenerator random;
  private long term;
  private boolean firstElection = true;
  private boolean formerLeader;
  private long timeoutNanos;
  private long awakeSinceNanos;

  public ElectionTimer(
      RaftGroup group, RaftSettings.Elections timeouts, RaftLinks links, RandomGenerator random) {
    this.group = group;
    this.replica = group.division();
    this.timeouts = timeouts;
    this.links = links;
    this.loop = links.loop();
    this.random = random;
    this.term = group.term();
    this.timeoutNanos =
        random.nextLong(timeouts.firstMin().toNanos(), timeouts.firstMax().toNanos() + 1);
    this.awakeSinceNanos = loop.nanos();
  }

  /** Starts the timer, which ends when the replica closes. */
  public void start() {
    loop.execute(() -> checkAfter(0));
  }

  /** Checks no later than the next heartbeat interval, at which the loop wakes anyway. */
  private void checkAfter(long delayNanos) {
    long now = loop.nanos();
    long interval = timeouts.min().toNanos() / 2;
    long delay = Math.min(delayNanos, interval - now % interval);
    var unused = loop.schedule(() -> check(now + delay), delay);
  }

  private void check(long dueNanos) {
    if (group.isClosed()) {
      return;
    }
    if (loop.nanos() - dueNanos > PAUSE_NANOS && !firstElection) {
      awakeSinceNanos = loop.nanos();
    }
    observe();
    long remaining = remainingNanos();
    if (remaining > 0) {
      checkAfter(remaining);
    } else {
      Futures.reportFailure(
          (formerLeader
                  ? new MajorityCheck(group, links).run()
                  : CompletableFuture.completedFuture(null))
              .thenRunAsync(this::campaign, loop.blocking())
              .whenCompleteAsync((done, failure) -> checkAfter(RETRY_NANOS), loop));
    }
  }

  private void observe() {
    boolean leaderKnown = replica.getInfo().getLeaderId() != null;
    if (leaderKnown) {
      formerLeader = replica.getInfo().isLeader();
      group.campaigns().leaderKnown();
    }
    if (group.term() != term || (firstElection && leaderKnown)) {
      term = group.term();
      drawTimeout();
    }
  }

  private void drawTimeout() {
    firstElection = false;
    timeoutNanos = random.nextLong(timeouts.min().toNanos(), timeouts.max().toNanos() + 1);
  }

  private long remainingNanos() {
    if (!group.running() || !replica.getInfo().isFollower()) {
      return Long.MAX_VALUE;
    }
    long silence = Math.min(Candidacy.silence(replica).toNanos(), loop.nanos() - awakeSinceNanos);
    if (silence < timeoutNanos) {
      return timeoutNanos - silence;
    }
    // The random delay separates replicas that are released at the same moment.
    return group.mayLead() && group.campaigns().mayCampaign()
        ? 0
        : random.nextLong(1, timeouts.min().toNanos());
  }

  private void campaign() {
    try {
      synchronized (replica) { // a message may have arrived during the wait for this lock
        if (remainingNanos() == 0 && Candidacy.startElection(replica, term)) {
          drawTimeout();
        }
      }
    } catch (IllegalStateException e) {
      LOG.warn("Cannot start an election in group {}", group.lineage(), e);
    }
  }
}
