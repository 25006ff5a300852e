package io.capstan.sim.strong.cluster;

import static java.util.Objects.requireNonNull;

import com.google.protobuf.ByteString;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A member of a {@link ReplicatedLog}. It replicates as Raft does, except that a message carries
 * the whole log by reference. Its term and log survive a crash.
 */
final class Voter {
  final String node;
  long term;
  LogEntry last = LogEntry.NONE;

  /** The leader that this voter believes in, which may be itself or deposed. */
  @Nullable Voter leader;

  /** The latest term that this voter has led. */
  long ledTerm;

  long committed = -1;
  @Nullable LogReplica replica;

  /** The time at which this voter gives up on its leader, or a leader on its majority. */
  long timeoutNanos;

  /** The time until which this voter exchanges no messages of the log, but all others. */
  long isolatedUntilNanos;

  private final ReplicatedLog log;
  private final Map<String, Integer> acknowledged = new HashMap<>();

  Voter(String node, ReplicatedLog log) {
    this.node = node;
    this.log = log;
  }

  boolean isLeader() {
    return equals(leader);
  }

  void lead() {
    leader = this;
    ledTerm = term;
    acknowledged.clear();
    append(ByteString.EMPTY);
  }

  /** Enters a term as a follower. */
  void follow(long inTerm, @Nullable Voter known) {
    boolean led = isLeader();
    term = inTerm;
    leader = known;
    if (led) {
      requireNonNull(replica).abandonSubmissions();
    }
  }

  void append(ByteString payload) {
    last = last.append(term, payload);
    replicate();
  }

  /**
   * Sends the log to the followers that lack any of it. They learn only of commits that the leader
   * has applied, so the first application of an entry is also when STRONG reads begin to see it.
   */
  void replicate() {
    long sentTerm = term;
    LogEntry sent = last;
    long applied = hasPlantedBug() ? committed : requireNonNull(replica).applied().index();
    for (Voter follower : log.voters) {
      if (!equals(follower)
          && (acknowledged.getOrDefault(follower.node, -1) < sent.index()
              || follower.committed < applied
              || !equals(follower.leader))) {
        log.send(this, follower, () -> follower.onAppend(this, sentTerm, sent, applied));
      }
    }
  }

  private void onAppend(Voter sender, long sentTerm, LogEntry sent, long commitIndex) {
    if (sentTerm >= term) {
      follow(sentTerm, sender);
      last = sent.isAfter(last) ? sent : last;
      commit(commitIndex);
    }
    long ownTerm = term;
    log.send(this, sender, () -> sender.onReply(this, ownTerm, sent));
  }

  private void onReply(Voter follower, long followerTerm, LogEntry stored) {
    if (followerTerm > term) {
      follow(followerTerm, null);
    } else if (isLeader() && stored.term() == term) {
      acknowledged.merge(follower.node, stored.index(), Math::max);
      if (log.isMajority(
          1 + acknowledged.values().stream().filter(index -> index >= stored.index()).count())) {
        boolean advances = stored.index() > committed;
        commit(stored.index());
        if (advances && hasPlantedBug()) {
          replicate();
        }
      }
    }
  }

  private boolean hasPlantedBug() {
    return log.cluster.substitutes instanceof UnappliedCommits;
  }

  private void commit(long index) {
    if (index > committed) {
      committed = index;
      requireNonNull(replica).applySoon();
    }
  }
}
