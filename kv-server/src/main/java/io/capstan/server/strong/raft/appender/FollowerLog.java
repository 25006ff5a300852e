package io.capstan.server.strong.raft.appender;

import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotReplyProto;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.rpc.CallId;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.leader.FollowerInfo;
import org.apache.ratis.server.leader.LeaderState;
import org.apache.ratis.server.leader.LogAppenderBase;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.server.raftlog.RaftLogIOException;
import org.jspecify.annotations.Nullable;

/**
 * A leader's view of one follower's log, in the form that Ratis expects of a log appender. It
 * builds requests and records replies; {@link FollowerAppender} decides when to send. The
 * superclass's thread is never started.
 *
 * <p>Requests may be built on any thread. Replies are recorded on the event loop.
 */
final class FollowerLog extends LogAppenderBase {
  private static final int BACKTRACK_MAX = 1024;

  private final GroupAppenders group;
  private final Runnable leadershipCheck;

  /** The number of entries to skip at the next mismatch. */
  private int backtrack;

  FollowerLog(
      RaftServer.Division division,
      LeaderState leader,
      FollowerInfo follower,
      GroupAppenders group,
      Runnable leadershipCheck) {
    super(division, leader, follower);
    this.group = group;
    this.leadershipCheck = leadershipCheck;
  }

  @Override
  public void start() {
    group.start(this);
  }

  @Override
  public void run() {
    throw new IllegalStateException("this appender has no thread");
  }

  @Override
  public void notifyLogAppender() {
    group.logChanged();
  }

  @Override
  public long getCallId() {
    return CallId.get();
  }

  @Override
  public Comparator<Long> getCallIdComparator() {
    return CallId.getComparator();
  }

  /** Returns true if the follower is catching up to become a voter. */
  boolean isNewcomer() {
    return getLeaderState().isFollowerBootstrapping(getFollower());
  }

  /**
   * Removes this appender if its follower no longer votes. A leader that is elected during a
   * removal would keep it, and the follower could then not be added again in that term. Blocks.
   */
  void retireIfRemoved() {
    synchronized (getServer()) { // Ratis changes the configuration under this lock
      if (isRunning()
          && !isNewcomer()
          && getServer().getRaftConf().getPeer(getFollowerId()) == null) {
        getLeaderState().restart(this); // starts no appender for a peer outside the configuration
      }
    }
  }

  /**
   * Builds an empty append. Only one that names the previous entry can advance the commit index.
   */
  AppendEntriesRequestProto heartbeat(boolean namesPrevious) {
    return request(namesPrevious ? getPrevious(getFollower().getNextIndex()) : null, List.of());
  }

  /** Builds an empty append that commits the entries up to an index. */
  AppendEntriesRequestProto commitNotice(long index) {
    return request(getPrevious(index + 1), List.of());
  }

  /**
   * Builds an append of at least one entry, and of more within {@code bytesMax}. May read the disk.
   *
   * @return empty if the entries were purged in the meantime
   */
  Optional<AppendEntriesRequestProto> append(long first, int bytesMax) {
    TermIndex previous = getPrevious(first);
    if (previous == null && first > RaftLog.LEAST_VALID_LOG_INDEX && !continuesSnapshot(first)) {
      return Optional.empty();
    }
    try {
      List<LogEntryProto> entries = read(first, bytesMax);
      return entries.isEmpty() ? Optional.empty() : Optional.of(request(previous, entries));
    } catch (RaftLogIOException e) {
      if (first >= getRaftLog().getStartIndex()) {
        throw new UncheckedIOException(e);
      }
      return Optional.empty();
    }
  }

  private List<LogEntryProto> read(long first, int bytesMax) throws RaftLogIOException {
    List<LogEntryProto> entries = new ArrayList<>();
    long end = getRaftLog().getNextIndex();
    long bytes = 0;
    for (long index = first; index < end; index++) {
      LogEntryProto entry = getRaftLog().get(index);
      if (entry == null || (index > first && bytes + entry.getSerializedSize() > bytesMax)) {
        break;
      }
      bytes += entry.getSerializedSize();
      entries.add(entry);
    }
    return entries;
  }

  /**
   * Caps the commit index at the last entry that the request verifies, where Ratis may be one over,
   * and at {@link GroupAppenders#announcedCommit}.
   */
  private AppendEntriesRequestProto request(
      @Nullable TermIndex previous, List<LogEntryProto> entries) {
    AppendEntriesRequestProto request =
        getLeaderState()
            .newAppendEntriesRequestProto(
                getFollower(), entries, previous, CallId.getAndIncrement());
    long verified =
        (previous == null ? RaftLog.INVALID_LOG_INDEX : previous.getIndex()) + entries.size();
    long commit = Math.min(verified, group.announcedCommit());
    return request.getLeaderCommit() <= commit
        ? request
        : request.toBuilder().setLeaderCommit(commit).build();
  }

  /** Returns the leader's first entry if the follower may need a snapshot, and otherwise null. */
  @Override
  public @Nullable TermIndex shouldNotifyToInstallSnapshot() {
    // Ratis makes a newcomer a voter only after it has answered a notification.
    boolean required = isNewcomer() && !getFollower().hasAttemptedToInstallSnapshot();
    return !required && continuesSnapshot(getFollower().getNextIndex())
        ? null
        : super.shouldNotifyToInstallSnapshot();
  }

  /**
   * Returns true if the follower's snapshot ends just before an entry that the leader still has.
   */
  private boolean continuesSnapshot(long next) {
    return getFollower().getSnapshotIndex() == next - 1
        && next > RaftLog.LEAST_VALID_LOG_INDEX
        && next >= getRaftLog().getStartIndex();
  }

  /**
   * Records a successful append or heartbeat. Entries that both sides have committed match too: if
   * their acknowledgment was lost, the follower rejects their retransmission.
   */
  void recordSuccess(AppendEntriesReplyProto reply) {
    FollowerInfo follower = getFollower();
    // LeaderState.onFollowerCommitIndex would also serve Ratis's watch requests, which are unused.
    follower.updateCommitIndex(reply.getFollowerCommit());
    long committed = Math.min(reply.getFollowerCommit(), getRaftLog().getLastCommittedIndex());
    if (follower.updateMatchIndex(Math.max(reply.getMatchIndex(), committed))) {
      getLeaderState().onFollowerSuccessAppendEntries(follower);
    }
  }

  /**
   * Returns the entry to send after a rejection. The search for the last matching entry doubles its
   * step, or a long uncommitted suffix on the follower could outlast the term. A follower corrects
   * an index that is below its commit index.
   *
   * @param first the request's first entry, or -1 for a heartbeat
   * @param hint the next index that the follower suggests
   */
  long nextAfterRejection(long first, long hint) {
    if (Math.max(first, hint) <= getFollower().getMatchIndex()) {
      return hint; // the follower has lost entries that it acknowledged (raft-log.md R5)
    }
    long next = Math.min(getNextIndexForInconsistency(first, hint), getRaftLog().getNextIndex());
    if (hint != first - 1) {
      return next; // the preceding entry was not the cause
    }
    int skipped = backtrack;
    backtrack = Math.min(2 * backtrack + 1, BACKTRACK_MAX);
    // Going further back would resend acknowledged entries, or cause a snapshot transfer.
    long lowest = Math.max(getFollower().getMatchIndex(), getRaftLog().getStartIndex()) + 1;
    return Math.min(next, Math.max(lowest, next - skipped));
  }

  void recordSnapshotReply(InstallSnapshotReplyProto reply) {
    FollowerInfo follower = getFollower();
    follower.updateLastRpcResponseTime();
    switch (reply.getResult()) {
      case ALREADY_INSTALLED, SNAPSHOT_INSTALLED -> {
        follower.setSnapshotIndex(reply.getSnapshotIndex()); // also sets the match and next indexes
        follower.updateCommitIndex(reply.getSnapshotIndex());
        follower.setAttemptedToInstallSnapshot();
        if (isNewcomer()) { // In an idle group, no append follows that would make it a voter.
          getLeaderState().onFollowerSuccessAppendEntries(follower);
        }
      }
      case SUCCESS, SNAPSHOT_UNAVAILABLE -> follower.setAttemptedToInstallSnapshot();
      case NOT_LEADER -> recordTerm(reply.getTerm());
      default -> {} // the transfer is in progress
    }
  }

  /** Makes the leader step down if no majority has replied within the election timeout. Blocks. */
  void checkLeadership() {
    synchronized (getServer()) {
      if (isRunning()) {
        leadershipCheck.run();
      }
    }
  }

  /** Makes the leader step down if the follower's term is higher. */
  void recordTerm(long term) {
    group
        .links()
        .loop()
        .blocking()
        .execute(() -> {
          group.announceTerm(term);
          onFollowerTerm(term);
        });
  }
}
