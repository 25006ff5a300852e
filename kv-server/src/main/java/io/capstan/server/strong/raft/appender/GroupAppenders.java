package io.capstan.server.strong.raft.appender;

import io.capstan.runtime.Futures;
import io.capstan.server.strong.log.LogProgress;
import io.capstan.server.strong.raft.transport.RaftLinks;
import io.capstan.server.strong.raft.transport.RaftLoop;
import io.capstan.server.strong.raft.transport.RaftPeerSpec;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.leader.FollowerInfo;
import org.apache.ratis.server.leader.LeaderState;
import org.apache.ratis.server.leader.LogAppender;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The scheduler of a replica's log appenders, of which there are none unless it leads. It advances
 * them together on the event loop, with one timer. Thread-safe.
 *
 * <p>An entry commits once a majority has it, so only the fastest followers need it immediately.
 * The others are <em>spare</em>: unless they serve reads, they receive entries in periodic batches,
 * or as soon as a faster follower is late (transport.md R20).
 */
public final class GroupAppenders {
  private static final Logger LOG = LoggerFactory.getLogger(GroupAppenders.class);
  private static final long RETRY_NANOS = TimeUnit.MILLISECONDS.toNanos(500);
  private static final Comparator<FollowerAppender> FASTEST_FIRST =
      Comparator.comparingLong(appender -> appender.window().latencyNanos());

  private final RaftServer.Division division;
  private final RaftLinks links;
  private final RaftLoop loop;
  private final long spareDelayNanos;
  private final Runnable stepDown;
  private final LongConsumer termListener;
  private final LogProgress progress;
  private final List<FollowerAppender> appenders = new CopyOnWriteArrayList<>();
  private final AtomicLong submittedBytes = new AtomicLong();
  private final AtomicBoolean queued = new AtomicBoolean();

  // Written on the loop.

  private volatile boolean commitWatched;

  private volatile long roundTripNanos;

  // Confined to the loop.
  private @Nullable Future<?> timer;
  private long logEnd;

  /**
   * Creates a scheduler without appenders.
   *
   * @param spareDelay the interval between batches for a spare follower
   * @param stepDown ends the replica's leadership; may block
   * @param termListener receives a rejecting follower's term before Ratis does; may block
   */
  public GroupAppenders(
      RaftServer.Division division,
      RaftLinks links,
      Duration spareDelay,
      Runnable stepDown,
      LongConsumer termListener,
      LogProgress progress) {
    this.division = division;
    this.links = links;
    this.loop = links.loop();
    this.spareDelayNanos = spareDelay.toNanos();
    this.stepDown = stepDown;
    this.termListener = termListener;
    this.progress = progress;
    progress.setFollowers(this::lacking);
  }

  /** Creates an appender, which Ratis starts and stops. */
  public LogAppender create(LeaderState leader, FollowerInfo follower, Runnable leadershipCheck) {
    return new FollowerLog(division, leader, follower, this, leadershipCheck);
  }

  /** Abandons a new replica unless its peer id is wanted, and triggers Ratis's timeout check. */
  public void superviseNewcomer(Predicate<String> wanted) {
    for (FollowerAppender appender : appenders) {
      FollowerLog log = appender.log();
      if (log.isRunning() && log.isNewcomer()) {
        appender.abandon(!wanted.test(log.getFollowerId().toString()));
        log.getLeaderState().onFollowerSuccessAppendEntries(log.getFollower());
      }
    }
  }

  /** Returns the followers that can take over promptly. */
  public Stream<FollowerInfo> successors() {
    return appenders.stream()
        .filter(FollowerAppender::canTakeOver)
        .map(appender -> appender.log().getFollower());
  }

  /** Returns the followers that have replied within the minimum election timeout. */
  public Stream<RaftPeerId> responsive() {
    return appenders.stream()
        .filter(FollowerAppender::isResponsive)
        .map(appender -> appender.log().getFollowerId());
  }

  /** Returns true if the {@link #responsive} voters and the leader are a majority. */
  public boolean hearsFromMajority() {
    int heard = 1;
    for (FollowerAppender appender : appenders) {
      heard += appender.isResponsive() && !appender.log().isNewcomer() ? 1 : 0;
    }
    return 2 * heard > division.getRaftConf().getCurrentPeers().size();
  }

  /** Brings a follower up to date at once, because it has begun to serve reads or is to lead. */
  public void catchUpNow(RaftPeerId follower) {
    loop.execute(() -> reportReaders(follower));
  }

  /** Sends a node its commit notice without the usual delay, because a read there waits for it. */
  public void expediteCommit(String node, long index) {
    loop.execute(() -> {
      for (FollowerAppender appender : appenders) {
        if (appender.node().equals(node) && appender.awaitCommit(index)) {
          advanceSoon();
        }
      }
    });
  }

  private void reportReaders(RaftPeerId follower) {
    for (FollowerAppender appender : appenders) {
      if (appender.log().getFollowerId().equals(follower)) {
        appender.heartbeats().readersReported(loop.nanos());
      }
    }
    advanceSoon();
  }

  /** Returns the network's round-trip time to the fastest majority, or 0 if unknown. */
  public long roundTripNanos() {
    return roundTripNanos;
  }

  /** Returns the lag of the voter on a node, or zero if this replica does not lead one there. */
  public Duration lag(String node) {
    return Duration.ofNanos(
        appenders.stream()
            .filter(each -> each.log().isRunning() && !each.log().isNewcomer())
            .filter(
                each -> RaftPeerSpec.nodeIdOf(each.log().getFollowerId().toString()).equals(node))
            .mapToLong(FollowerAppender::lagNanos)
            .reduce(0, Math::max));
  }

  List<FollowerAppender> appenders() {
    return appenders;
  }

  /** Counts an entry that is about to be appended. */
  public void submitted(int bytes) {
    submittedBytes.addAndGet(bytes);
  }

  long submittedBytes() {
    return submittedBytes.get();
  }

  public RaftLinks links() {
    return links;
  }

  /** Reports the last entry that a majority has, after a follower has acknowledged more. */
  void acknowledged(FollowerAppender follower) {
    long majority = -1;
    for (FollowerAppender candidate : appenders) {
      long index = candidate.matchIndex();
      if (index > majority && isOnMajority(index)) {
        majority = index;
      }
    }
    progress.replicated(majority, follower.node());
  }

  private boolean isOnMajority(long index) {
    int lead = 1;
    for (FollowerAppender appender : appenders) {
      if (appender.isVoter()) {
        lead += appender.matchIndex() >= index ? 1 : -1;
      }
    }
    return lead > 0;
  }

  private List<String> lacking(long index) {
    List<String> nodes = new ArrayList<>();
    for (FollowerAppender appender : appenders) {
      if (appender.isVoter() && appender.matchIndex() < index) {
        nodes.add(appender.node());
      }
    }
    return nodes;
  }

  void announceTerm(long term) {
    termListener.accept(term);
  }

  long spareDelayNanos() {
    return spareDelayNanos;
  }

  void start(FollowerLog log) {
    loop.blocking()
        .execute(() -> {
          log.retireIfRemoved();
          appenders.add(new FollowerAppender(log, this));
          advanceSoon();
        });
  }

  /** Wakes the loop after an append. Never blocks. */
  public void logChanged() {
    advanceSoon();
  }

  /** Wakes the loop if a follower is waiting to learn of the entry's commit. Never blocks. */
  public void entryApplied() {
    if (commitWatched) {
      advanceSoon();
    }
  }

  /**
   * Returns the commit index that followers may learn, which covers only applied entries. A STRONG
   * read at a follower could otherwise see an entry before it takes effect (reads.md R31).
   */
  long announcedCommit() {
    return Math.min(
        division.getRaftLog().getLastCommittedIndex(),
        division.getStateMachine().getLastAppliedTermIndex().getIndex());
  }

  /** Returns {@link #announcedCommit}, and advances the appenders again when it changes. */
  long watchCommitIndex() {
    commitWatched = true;
    return announcedCommit();
  }

  /** Passes a result to an appender on the loop, unless the appender has stopped by then. */
  <T> void onCompletion(
      FollowerAppender appender, CompletableFuture<T> result, Consumer<T> action) {
    Futures.onCompletionAsync(result, loop, (value, failure) -> deliver(appender, result, action));
  }

  private <T> void deliver(
      FollowerAppender appender, CompletableFuture<T> result, Consumer<T> action) {
    try {
      if (appender.log().isRunning()) {
        action.accept(result.join());
      }
    } catch (RuntimeException e) {
      fail(appender, e);
    }
    advanceSoon();
  }

  private void advanceSoon() {
    if (queued.compareAndSet(false, true)) {
      loop.execute(this::advance);
    }
  }

  private void advance() {
    queued.set(false);
    commitWatched = false;
    if (timer != null) {
      timer.cancel(false);
    }
    appenders.removeIf(appender -> !appender.log().isRunning());
    if (!appenders.isEmpty()) {
      long due = advanceAll(loop.nanos());
      timer = loop.schedule(this::advance, due - loop.nanos());
    }
  }

  /** Advances the appenders, fastest first, and returns the time of the next advance. */
  private long advanceAll(long now) {
    List<FollowerAppender> ranked = new ArrayList<>(appenders);
    ranked.sort(FASTEST_FIRST);
    // A joint configuration needs two majorities, so it has no spare followers.
    int needed =
        division.getRaftConf().getPreviousPeers().isEmpty()
            ? (ranked.size() + 1) / 2
            : ranked.size();
    long spareUntil = FollowerAppender.NEVER;
    long due = FollowerAppender.NEVER;
    long end = readLogEnd();
    for (FollowerAppender appender : ranked) {
      due = Math.min(due, advanceOne(appender, now, end, needed > 0 ? now : spareUntil));
      long overdue = appender.window().overdueNanos();
      if (needed > 0 && appender.isCurrent() && now < overdue) {
        if (--needed == 0) {
          updateRoundTrip(links.roundTripNanos(appender.log().getFollowerId()));
        }
        spareUntil = Math.min(spareUntil, overdue);
      }
    }
    return due;
  }

  /** Keeps the last estimate until a new connection has its own, so that pipelining continues. */
  private void updateRoundTrip(long measuredNanos) {
    if (measuredNanos > 0) {
      roundTripNanos = measuredNanos;
    }
  }

  private long readLogEnd() {
    try {
      logEnd = division.getRaftLog().getNextIndex();
    } catch (IllegalStateException closed) {
      // The appenders have stopped, and are removed at the next advance.
    }
    return logEnd;
  }

  private long advanceOne(FollowerAppender appender, long now, long end, long spareUntil) {
    try {
      return appender.advance(now, end, spareUntil);
    } catch (RuntimeException e) {
      fail(appender, e);
      return now + RETRY_NANOS;
    }
  }

  /** Steps down after an unexpected failure, such as an unreadable log segment. */
  private void fail(FollowerAppender appender, RuntimeException cause) {
    if (appender.log().isRunning()) {
      LOG.warn(
          "Replication to {} failed; the leader steps down", appender.log().getFollowerId(), cause);
      appender.retry();
      loop.blocking().execute(stepDown);
    }
  }
}
