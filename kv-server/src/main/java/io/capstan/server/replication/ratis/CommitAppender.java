package io.capstan.server.replication.ratis;

import java.io.IOException;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Predicate;
import org.apache.ratis.grpc.server.GrpcLogAppender;
import org.apache.ratis.grpc.server.GrpcServicesImpl;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.leader.FollowerInfo;
import org.apache.ratis.server.leader.LeaderState;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.server.raftlog.RaftLogIOException;
import org.apache.ratis.util.TimeDuration;
import org.apache.ratis.util.Timestamp;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tells one follower soon how far the log is committed, and sends again what it did not answer.
 *
 * <p>A follower applies an entry when a later message says that it is committed. Ratis 3.3.0 has
 * nothing to send when no entry follows, and the follower waits for the next heartbeat: half an
 * election timeout, during which its reads are old and those of a session wait. Here a heartbeat
 * goes unless an entry follows soon and carries the news; and again when the follower does not say
 * that it has heard. Soon is twice the time that the last entry took, between 1 and 10 ms: writers
 * that were just answered are back by then.
 *
 * <p>A leader sends entries until they are answered (Ongaro and Ousterhout 2014, section 5.3).
 * Ratis 3.3.0 forgets a request that was not answered in time, and takes its entries for sent: when
 * a majority's answers are lost the group stands still, with a leader, until another entry follows.
 * Here the last of such entries is sent again, after pauses that double, for a follower whose disk
 * stands still answers nothing either.
 *
 * <p>Ratis restarts an appender that throws, but then ignores that follower's acknowledgments. This
 * appender survives a purge of the entries that it is reading, and makes the leader step down after
 * any other failure.
 *
 * <p>Thread safety: as Ratis's; the fields belong to the appender's thread.
 */
final class CommitAppender extends GrpcLogAppender {
  private static final Logger LOG = LoggerFactory.getLogger(CommitAppender.class);
  private static final long PATIENCE_MILLIS_MIN = 1;
  private static final long PATIENCE_MILLIS_MAX = 10;
  private static final long PAUSE_MILLIS = 500;
  private static final int DOUBLINGS_MAX = 7;
  private static final TimeDuration READING_MAX = TimeDuration.ONE_SECOND;

  private long told = -1;
  private Timestamp toldAt = Timestamp.currentTime();
  private long noticed = -1;
  private Timestamp noticedAt = Timestamp.currentTime();
  private long patienceMillis = PATIENCE_MILLIS_MIN;

  /** The last entry that was sent, and when. */
  private long sentTo = -1;

  private Timestamp sentAt = Timestamp.currentTime();

  /** How often it was sent again in vain, and what was answered before that. */
  private int sentAgain;

  private long answeredBefore = -1;

  /** Whether the follower needs entries that are not in the log any more, and when it was told. */
  private boolean needsCopy;

  private Timestamp toldToCopyAt = Timestamp.currentTime().addTimeMs(-PAUSE_MILLIS);

  /** Whether the follower is a new replica that is no longer wanted. Set by any thread. */
  private volatile boolean abandoned;

  CommitAppender(RaftServer.Division server, LeaderState leader, FollowerInfo follower) {
    super(server, leader, follower);
  }

  @Override
  public void run() {
    if (retireIfRemoved()) {
      return;
    }
    Set<CommitAppender> running = ((RatisStateMachine) getServer().getStateMachine()).appenders();
    running.add(this);
    try {
      super.run();
    } catch (IOException | RuntimeException e) {
      if (isRunning()) {
        LOG.warn("Replication to {} failed; the leader steps down", getFollowerId(), e);
        Handover.stepDown(getServer());
      }
    } finally {
      running.remove(this);
    }
  }

  /**
   * See {@link Voters#superviseNewcomer}. An abandoned replica gets no messages, so it times out.
   */
  void superviseNewcomer(Predicate<String> wanted) {
    if (isNewcomer()) {
      abandoned = !wanted.test(getFollowerId().toString());
      getLeaderState().onFollowerSuccessAppendEntries(getFollower()); // only triggers the check
    }
  }

  /**
   * Removes this appender if its follower no longer votes. A leader that is elected during a
   * removal would keep it, and the follower could then not be added again in that term.
   */
  private boolean retireIfRemoved() {
    synchronized (getServer()) { // Ratis changes the configuration under this lock
      boolean removed = !isNewcomer() && getServer().getRaftConf().getPeer(getFollowerId()) == null;
      if (removed) {
        getLeaderState().restart(this); // starts no appender for a peer outside the configuration
      }
      return removed;
    }
  }

  private boolean isNewcomer() {
    return getLeaderState().isFollowerBootstrapping(getFollower());
  }

  private boolean isAbandoned() {
    return abandoned && isNewcomer();
  }

  @Override
  public GrpcServicesImpl getServerRpc() {
    return NamedVotersRpc.unwrap(getServer().getRaftServer().getServerRpc());
  }

  /** Ratis 3.3.0 would ask a follower that needs a copy without a pause whether it has one. */
  @Override
  public @Nullable TermIndex shouldNotifyToInstallSnapshot() {
    TermIndex firstAvailable = super.shouldNotifyToInstallSnapshot();
    needsCopy = firstAvailable != null && !hasAllBefore(getFollower().getNextIndex());
    if (!needsCopy || isAbandoned() || toldToCopyAt.elapsedTimeMs() < PAUSE_MILLIS) {
      return null;
    }
    toldToCopyAt = Timestamp.currentTime();
    return firstAvailable;
  }

  /** Whether the follower has said that its rows have all before an entry that is here. */
  private boolean hasAllBefore(long next) {
    return getFollower().getSnapshotIndex() == next - 1
        && next > RaftLog.LEAST_VALID_LOG_INDEX
        && next >= getRaftLog().getStartIndex();
  }

  @Override
  public @Nullable AppendEntriesRequestProto newAppendEntriesRequest(long callId, boolean heartbeat)
      throws RaftLogIOException {
    if (isAbandoned()) {
      return null;
    }
    long first = Math.min(getFollower().getNextIndex(), sentTo < 0 ? Long.MAX_VALUE : sentTo);
    try {
      return nextRequest(callId, heartbeat);
    } catch (RaftLogIOException e) {
      if (first >= getRaftLog().getStartIndex()) {
        throw e;
      }
      LOG.info("The entries that {} needs were purged just now", getFollowerId());
      sentTo = -1;
      return super.newAppendEntriesRequest(callId, true);
    }
  }

  private @Nullable AppendEntriesRequestProto nextRequest(long callId, boolean heartbeat)
      throws RaftLogIOException {
    if (needsCopy) {
      boolean due = heartbeat || getHeartbeatWaitTimeMs() <= 0;
      return due ? super.newAppendEntriesRequest(callId, true) : null;
    }
    AppendEntriesRequestProto request = super.newAppendEntriesRequest(callId, heartbeat);
    if (request == null && isNewsDue()) {
      long committed = getRaftLog().getLastCommittedIndex();
      if (noticed != committed) {
        noticed = committed;
        noticedAt = Timestamp.currentTime();
        long twice = sentAt.elapsedTime().multiply(2).toLong(TimeUnit.MILLISECONDS);
        patienceMillis = Math.max(PATIENCE_MILLIS_MIN, Math.min(PATIENCE_MILLIS_MAX, twice));
      } else if (noticedAt.elapsedTimeMs() >= patienceMillis) {
        request = super.newAppendEntriesRequest(callId, true);
      }
    }
    if (request != null && !hasPendingDataRequests()) {
      told = Math.max(told, request.getLeaderCommit());
      toldAt = Timestamp.currentTime();
    }
    if (request == null && isLastEntryDueAgain()) {
      request = lastEntryAgain(callId);
    }
    if (request != null && request.getEntriesCount() > 0) {
      noteSent(request.getEntries(request.getEntriesCount() - 1).getIndex());
    }
    return request;
  }

  private void noteSent(long last) {
    sentTo = last;
    sentAt = Timestamp.currentTime();
  }

  /**
   * The last entry alone once more: a follower that has it says so, and one that lacks something
   * before it says that, which Ratis mends. The next index stays: Ratis's answers raise it without
   * the lock that is held here.
   */
  private AppendEntriesRequestProto lastEntryAgain(long callId) throws RaftLogIOException {
    LogEntryProto entry;
    try {
      entry = getRaftLog().getEntryWithData(sentTo).getEntry(READING_MAX);
    } catch (TimeoutException later) {
      return super.newAppendEntriesRequest(callId, true);
    }
    sentAgain = isFirstAgain() ? 1 : sentAgain + 1;
    answeredBefore = answered();
    return getLeaderState()
        .newAppendEntriesRequestProto(getFollower(), List.of(entry), getPrevious(sentTo), callId);
  }

  /** Whether all was sent, nothing is waited for, and the end was not answered. */
  private boolean isLastEntryDueAgain() {
    return answered() < sentTo
        && !hasPendingDataRequests()
        && getFollower().getNextIndex() == sentTo + 1
        && sentAt.elapsedTimeMs() >= pauseMillis();
  }

  /** A follower that has committed an entry has it, and refuses it as inconsistent. */
  private long answered() {
    return Math.max(getFollower().getMatchIndex(), getFollower().getCommitIndex());
  }

  private boolean isFirstAgain() {
    return answered() > answeredBefore;
  }

  private long pauseMillis() {
    return PAUSE_MILLIS << (isFirstAgain() ? 0 : Math.min(sentAgain, DOUBLINGS_MAX));
  }

  @Override
  public boolean shouldSendAppendEntries() {
    return super.shouldSendAppendEntries() || isLastEntryDueAgain();
  }

  @Override
  public long getWaitTimeMs() {
    if (isAbandoned()) {
      return PAUSE_MILLIS;
    }
    if (needsCopy) {
      return Math.max(1, Math.min(PAUSE_MILLIS, getHeartbeatWaitTimeMs()));
    }
    long wait = super.getWaitTimeMs();
    if (!lacksNews()) {
      return wait;
    }
    return Math.min(
        wait, isNewsDue() ? Math.max(1, patienceMillis - noticedAt.elapsedTimeMs()) : PAUSE_MILLIS);
  }

  private boolean isNewsDue() {
    return lacksNews()
        && (getRaftLog().getLastCommittedIndex() > told || toldAt.elapsedTimeMs() >= PAUSE_MILLIS);
  }

  /** A follower with entries under way may not have them on disk yet; its answer wakes this. */
  private boolean lacksNews() {
    return getRaftLog().getLastCommittedIndex() > getFollower().getCommitIndex()
        && !hasPendingDataRequests();
  }
}
