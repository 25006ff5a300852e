package io.capstan.sim.strong.cluster;

import static java.util.Objects.requireNonNull;

import com.google.protobuf.ByteString;
import io.capstan.log.v1.Command;
import io.capstan.log.v1.ShardEntry;
import io.capstan.server.core.EntryCodec;
import io.capstan.server.core.PutPacks;
import io.capstan.server.log.LogApplier;
import io.capstan.server.strong.apply.ShardApplied;
import io.capstan.server.strong.apply.ShardApplier;
import io.capstan.sim.strong.model.Count;
import io.capstan.v1.Shard;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * The model of one shard's Raft group. Entries travel over the simulated network. Failure detection
 * and voting need no messages: they look at the network, and an election is one atomic step.
 */
public final class ReplicatedLog {
  private static final long TICK_NANOS = Duration.ofMillis(100).toNanos();

  final Shard shard;
  final List<Voter> voters;
  final StrongCluster cluster;

  private final RandomGenerator random;
  private final long timeoutNanos;
  private final List<Object> results = new ArrayList<>();
  private long latestTerm;

  /** The number of entries that have taken effect. */
  private int effective;

  ReplicatedLog(Shard shard, StrongCluster cluster, RandomGenerator random) {
    this.shard = shard;
    this.cluster = cluster;
    this.random = random;
    this.voters = shard.getReplicasList().stream().map(node -> new Voter(node, this)).toList();
    this.timeoutNanos = TICK_NANOS * random.nextInt(1, 10);
    cluster.events.after(random.nextLong(TICK_NANOS), this::tick);
  }

  LogReplica open(Server server, LogApplier applier) {
    Voter voter = voters.get(shard.getReplicasList().indexOf(server.host.id()));
    LogReplica replica = new LogReplica(this, voter, server, (ShardApplier) applier);
    voter.replica = replica;
    voter.leader = null;
    voter.committed = replica.applied().index();
    return replica;
  }

  /** Returns the node of the latest term's leader, or else that of any replica. */
  public Host leader() {
    return cluster.host(currentLeader().orElse(voters.get(0)).node);
  }

  private Optional<Voter> currentLeader() {
    return voters.stream().filter(voter -> voter.isLeader() && !isDeposed(voter)).findAny();
  }

  boolean isDeposed(Voter voter) {
    return voter.term < latestTerm;
  }

  /** Elects another leader at once. The old one keeps serving, and is not notified for a while. */
  public void depose(Duration unaware) {
    currentLeader()
        .ifPresent(old -> {
          old.isolatedUntilNanos = now() + unaware.toNanos();
          old.timeoutNanos = old.isolatedUntilNanos;
          for (Voter candidate : voters) {
            if (!isDeposed(old)) {
              campaign(candidate);
            }
          }
        });
  }

  /** Withholds the log from a follower, which keeps serving reads. */
  public void starveFollower(Duration time) {
    List<Voter> followers = voters.stream().filter(voter -> !voter.isLeader()).toList();
    if (!followers.isEmpty()) {
      followers.get(random.nextInt(followers.size())).isolatedUntilNanos = now() + time.toNanos();
    }
  }

  private void tick() {
    for (Voter voter : voters) {
      if (isActive(voter)) {
        tick(voter);
      }
    }
    cluster.events.after(TICK_NANOS, this::tick);
  }

  private void tick(Voter voter) {
    if (voter.isLeader()) {
      voter.replicate();
    }
    if (hasContact(voter)) {
      voter.timeoutNanos = now() + timeoutNanos + random.nextLong(timeoutNanos);
    } else if (now() >= voter.timeoutNanos) {
      voter.follow(voter.term, null);
      campaign(voter);
    }
  }

  private boolean hasContact(Voter voter) {
    int reached = 0;
    for (Voter other : voters) {
      if (areConnected(voter, other)) {
        reached++;
        if (!voter.isLeader() && other.isLeader() && other.term >= voter.term) {
          return true;
        }
      }
    }
    return voter.isLeader() && isMajority(reached);
  }

  private void campaign(Voter candidate) {
    List<Voter> votes =
        voters.stream()
            .filter(voter -> areConnected(candidate, voter) && !voter.last.isAfter(candidate.last))
            .toList();
    if (isMajority(votes.size())) {
      if (latestTerm++ > 0) {
        cluster.verdict.count(Count.LEADER_CHANGES);
      }
      cluster.verdict.trace(() ->
          "shard %d elects %s in term %d".formatted(shard.getId(), candidate.node, latestTerm));
      votes.forEach(voter -> voter.follow(latestTerm, null));
      candidate.lead();
    }
  }

  boolean isMajority(long count) {
    return 2 * count > voters.size();
  }

  private static boolean isActive(Voter voter) {
    return voter.replica != null && voter.replica.running() && !voter.replica.process().isPaused();
  }

  private boolean areConnected(Voter a, Voter b) {
    return isActive(a)
        && isActive(b)
        && !isIsolated(a)
        && !isIsolated(b)
        && !cluster.network.isCut(a.node, b.node);
  }

  private boolean isIsolated(Voter voter) {
    return now() < voter.isolatedUntilNanos;
  }

  private long now() {
    return cluster.events.nowNanos();
  }

  void send(Voter from, Voter to, Runnable arrival) {
    LogReplica receiver = to.replica;
    if (receiver != null && receiver.running() && !isIsolated(from) && !isIsolated(to)) {
      cluster.network.send(from.node, to.node, () -> receiver.process().run(arrival));
    }
  }

  /**
   * Compares the applications of an entry, and reports the first by a leader as its commit
   * (snapshots.md R25).
   */
  void applied(Voter voter, LogEntry entry, Object result) {
    if (entry.index() < results.size()) {
      cluster.verdict.require(
          results.get(entry.index()).equals(result),
          () ->
              "entry %d of shard %d had another outcome on %s"
                  .formatted(entry.index(), shard.getId(), voter.node));
    } else {
      results.add(result);
    }
    for (; voter.ledTerm >= entry.term() && effective <= entry.index(); effective++) {
      takeEffect(entry.at(effective), results.get(effective));
    }
  }

  private void takeEffect(LogEntry entry, Object result) {
    if (result instanceof ShardApplied applied) {
      ShardEntry decoded = EntryCodec.decode(entry.payload().asReadOnlyByteBuffer());
      for (int i = 0; i < decoded.getCommandsCount(); i++) {
        Command command = decoded.getCommands(i);
        var outcome = applied.outcomes().get(i);
        cluster.verdict.trace(() ->
            "shard %d entry %d at %d: %s-> %s"
                .formatted(
                    shard.getId(),
                    entry.index(),
                    decoded.getTimeMillis(),
                    StrongCluster.print(command),
                    StrongCluster.print(outcome)));
        if (command.getSequence() != 0 && outcome.getApplied() && cluster.isBuildingIndex()) {
          cluster.verdict.count(Count.COMMITS_IN_BUILDS);
        }
        cluster.commits.applied(
            shard.getId(), PutPacks.singles(command), PutPacks.outcomes(command, outcome));
      }
    }
  }

  Optional<String> unfinished() {
    boolean isApplied =
        currentLeader()
            .filter(leader ->
                voters.stream()
                    .allMatch(voter ->
                        voter.replica != null
                            && voter.replica.running()
                            && voter.replica.applied().index() == leader.last.index()))
            .isPresent();
    return isApplied
        ? Optional.empty()
        : Optional.of("shard " + shard.getId() + " has unapplied entries");
  }

  @Override
  public String toString() {
    return "shard " + shard.getId();
  }

  /**
   * A member of the log. It replicates as Raft does, except that a message carries the whole log by
   * reference. Its term and log survive a crash.
   */
  static final class Voter {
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
     * Sends the log to the followers that lack any of it. They learn only of commits that the
     * leader has applied, so the first application of an entry is also when STRONG reads begin to
     * see it.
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
}
