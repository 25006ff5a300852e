package io.capstan.server.strong.raft;

import java.util.Arrays;
import java.util.Collection;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.ratis.proto.RaftProtos.LogEntryProto.LogEntryBodyCase;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftConfiguration;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.leader.FollowerInfo;
import org.apache.ratis.server.leader.LeaderState;
import org.apache.ratis.server.raftlog.LogEntryHeader;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.util.AwaitForSignal;

/**
 * Raft's commit rule for one term of a leader, applied by the thread that completes a majority. It
 * commits only commands, and only under a committed configuration that is not joint. Everything
 * else needs the division's lock, and is left to Ratis (transport.md R20). Thread-safe; never
 * blocks.
 */
final class InlineCommit {
  private final RaftServer.Division division;
  private final RaftLog log;
  private final LogLock lock;
  private final long term;
  private final AwaitForSignal applier;
  private final Map<RaftPeerId, FollowerInfo> followers = new ConcurrentHashMap<>();

  private InlineCommit(RaftServer.Division division) {
    this.division = division;
    this.log = division.getRaftLog();
    this.lock = Objects.requireNonNull(RoundTuning.logLock(log));
    this.term = division.getInfo().getCurrentTerm();
    this.applier = RoundTuning.applierSignal(division);
  }

  /** Takes over the commits of the current leader. The caller holds the division's lock. */
  static InlineCommit install(RaftServer.Division division, LeaderState leader) {
    InlineCommit commit = new InlineCommit(division);
    RoundTuning.interceptCommits(
        leader, () -> RatisHook.INLINE_COMMIT.isOn() && commit.tryAdvance());
    return commit;
  }

  /** Returns true unless the replica has entered a later term. */
  boolean isCurrent() {
    return division.getInfo().getCurrentTerm() == term;
  }

  void add(FollowerInfo follower) {
    followers.put(follower.getId(), follower);
  }

  /** Commits the entries that a majority has synced, or returns false if Ratis has to. */
  private boolean tryAdvance() {
    long committed = log.getLastCommittedIndex();
    RaftConfiguration voters = division.getRaftConf();
    if (voters.getLogEntryIndex() > committed || !voters.getPreviousPeers().isEmpty()) {
      return false;
    }
    long index = majorityIndex(voters);
    return index <= committed || lock.tryRun(() -> commit(committed, index));
  }

  /** Returns the last entry that is durable on a majority, and on the leader. */
  private long majorityIndex(RaftConfiguration voters) {
    long flushed = log.getFlushIndex();
    Collection<RaftPeer> peers = voters.getCurrentPeers();
    long[] durable = new long[peers.size()];
    int next = 0;
    for (RaftPeer peer : peers) {
      durable[next++] = peer.getId().equals(division.getId()) ? flushed : matchIndex(peer);
    }
    Arrays.sort(durable);
    return Math.min(flushed, durable[(durable.length - 1) / 2]);
  }

  private long matchIndex(RaftPeer peer) {
    FollowerInfo follower = followers.get(peer.getId());
    return follower == null ? RaftLog.INVALID_LOG_INDEX : follower.getMatchIndex();
  }

  private boolean commit(long committed, long index) {
    if (!log.isOpened() || !isCurrent() || log.getLastCommittedIndex() != committed) {
      return false;
    }
    for (LogEntryHeader entry : log.getEntries(committed + 1, index + 1)) {
      if (entry.getLogEntryBodyCase() != LogEntryBodyCase.STATEMACHINELOGENTRY) {
        return false;
      }
    }
    if (log.updateCommitIndex(index, term, true)) { // only if the entry is of this term
      applier.signal();
    }
    return true;
  }
}
