package io.capstan.sim.strong.cluster;

import static java.util.Objects.requireNonNull;

import com.google.protobuf.ByteString;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.log.v1.OwnershipRecord.Phase;
import io.capstan.server.log.LogPosition;
import io.capstan.server.strong.apply.ShardApplier;
import io.capstan.server.strong.raft.AppliedIndex;
import io.capstan.server.strong.raft.GroupReplica;
import io.capstan.server.strong.raft.GroupStatus;
import io.capstan.server.strong.raft.Leadership;
import io.capstan.server.strong.raft.Readers;
import io.capstan.sim.environment.SimulatedProcess;
import io.capstan.sim.strong.cluster.ReplicatedLog.Voter;
import io.capstan.sim.strong.model.Count;
import io.capstan.sim.strong.model.Verdict;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/** A {@link Voter} as the server sees it, with the thread that applies its entries. */
final class LogReplica implements GroupReplica {
  private static final int WAITERS_MAX = 1_024;
  private static final long APPLY_NANOS_MAX = 200_000;
  private static final Duration PAUSE_POLL = Duration.ofMillis(1);

  private final ReplicatedLog log;
  private final Voter voter;
  private final Server server;
  private final ShardApplier applier;
  private final AppliedIndex applied;
  private final Readers readers;
  private final Map<Integer, CompletableFuture<Object>> submissions = new TreeMap<>();
  private long termBeganNanos;
  private boolean applying;
  private boolean postponed;
  private boolean closed;

  LogReplica(ReplicatedLog log, Voter voter, Server server, ShardApplier applier) {
    this.log = log;
    this.voter = voter;
    this.server = server;
    this.applier = applier;
    this.applied = new AppliedIndex(server.runtime, WAITERS_MAX);
    this.readers = new Readers(server.runtime.ticker(), () -> false, () -> {});
    LogPosition restored = applier.restore();
    applied.begin(restored.index());
    applied.advance(restored);
  }

  SimulatedProcess process() {
    return server.process;
  }

  void applySoon() {
    if (!applying && applied().index() < voter.committed) {
      applying = true;
      long nanos =
          server.runtime.random().nextLong(APPLY_NANOS_MAX + server.host.applyDelay().toNanos());
      process().after(Duration.ofNanos(nanos), this::applyNext);
    }
  }

  private void applyNext() {
    if (closed) {
      return;
    }
    if (applier.transactions().readViews().isPaused()) {
      postponed = true;
      process().after(PAUSE_POLL, this::applyNext);
      return;
    }
    if (postponed) {
      postponed = false;
      log.cluster.verdict.count(Count.POSTPONED_ENTRIES);
    }
    LogEntry entry = voter.last.at(applied().index() + 1);
    applied.begin(entry.index());
    Object result = apply(entry);
    log.applied(voter, entry, result);
    applied.advance(entry.position());
    Optional.ofNullable(submissions.remove(entry.index()))
        .ifPresent(waiting -> waiting.complete(result));
    if (voter.isLeader()) {
      countPostponedExpiries();
      voter.replicate();
    }
    applying = false;
    applySoon();
  }

  private void countPostponedExpiries() {
    if (applier.feeds().isEmpty() || !applier.expiryDue(0)) {
      return;
    }
    var ownership = applier.ownership();
    Phase phase = ownership == null ? Phase.PHASE_IDLE : ownership.getPhase();
    if (applier.transactions().locks().count() > 0) {
      log.cluster.verdict.count(Count.EXPIRIES_DUE_WITH_INTENTS);
    } else if (phase == Phase.PHASE_RECEIVING) {
      log.cluster.verdict.count(Count.EXPIRIES_DUE_IN_COPIES);
    } else if (phase == Phase.PHASE_FROZEN) {
      log.cluster.verdict.count(Count.EXPIRIES_DUE_IN_FREEZES);
    }
  }

  private Object apply(LogEntry entry) {
    if (!entry.payload().isEmpty()) {
      return applier.apply(entry.position(), entry.payload().asReadOnlyByteBuffer());
    }
    termBeganNanos = server.runtime.ticker().nanos();
    applier.advance(entry.position());
    return entry.position();
  }

  void abandonSubmissions() {
    var abandoned = List.copyOf(submissions.values());
    submissions.clear();
    abandoned.forEach(each ->
        each.completeExceptionally(
            CapstanException.of(Failure.OUTCOME_UNKNOWN, "the leader stepped down")));
  }

  void close() {
    closed = true;
    voter.follow(voter.term, null);
    applied.stop(requireNonNull(stopped()));
  }

  @Override
  public CompletionStage<Object> submit(byte[] entry) {
    CapstanException refusal = refusal();
    if (refusal != null) {
      return CompletableFuture.failedFuture(refusal);
    }
    countIfDeposed();
    CompletableFuture<Object> result = new CompletableFuture<>();
    voter.append(ByteString.copyFrom(entry));
    submissions.put(voter.last.index(), result);
    return result;
  }

  @Override
  public Leadership leadership() {
    CapstanException refusal = refusal();
    if (refusal != null) {
      throw refusal;
    }
    countIfDeposed();
    // In some terms the voters count as changing, so that followers' checks need a full round.
    long votersIndex = term() % 3 == 0 ? Long.MAX_VALUE : 0;
    return new Leadership(
        term(), voter.committed, Set.copyOf(log.shard.getReplicasList()), Set.of(), votersIndex);
  }

  /** Counts a follower's check, and the circumstances in which it arrives. */
  void countFollowerCheck() {
    Verdict verdict = log.cluster.verdict;
    verdict.count(Count.FOLLOWER_CHECKS);
    verdict.count(Count.FOLLOWER_CHECKS_IN_MIGRATIONS, server.view.get().migrations().size());
    verdict.count(
        Count.FOLLOWER_CHECKS_IN_CUTS, applier.transactions().readViews().isPaused() ? 1 : 0);
    verdict.count(
        Count.FOLLOWER_CHECKS_WITH_INTENTS, Math.min(1, applier.transactions().locks().count()));
    verdict.count(Count.FOLLOWER_CHECKS_AT_DEPOSED_LEADERS, log.isDeposed(voter) ? 1 : 0);
  }

  private void countIfDeposed() {
    if (log.isDeposed(voter)) {
      log.cluster.verdict.count(Count.REQUESTS_TO_DEPOSED_LEADERS);
    }
  }

  @Override
  public @Nullable CapstanException refusal() {
    if (closed || leads()) {
      return stopped();
    }
    return voter.isLeader()
        ? CapstanException.of(Failure.UNAVAILABLE, "the new leader is not ready yet")
        : CapstanException.of(Failure.NOT_LEADER, nodeId() + " is a follower")
            .withTryNode(leaderNodeId());
  }

  @Override
  public void regainLog() {
    applied.regain(voter.last.position());
  }

  @Override
  public @Nullable CapstanException stopped() {
    return closed ? CapstanException.of(Failure.UNAVAILABLE, "the replica is closed") : null;
  }

  @Override
  public @Nullable CapstanException stallError(Failure failure) {
    return null;
  }

  @Override
  public @Nullable CapstanException catchUpError() {
    return applied.catchUpError();
  }

  @Override
  public long lineage() {
    return log.shard.getLineage();
  }

  @Override
  public String nodeId() {
    return voter.node;
  }

  @Override
  public String peerId() {
    return voter.node;
  }

  @Override
  public long term() {
    return voter.term;
  }

  @Override
  public boolean running() {
    return !closed && process().isAlive();
  }

  @Override
  public boolean leads() {
    return leads(applied().term());
  }

  @Override
  public boolean leads(long term) {
    return running() && voter.isLeader() && voter.term == term;
  }

  @Override
  public String leaderNodeId() {
    return closed || voter.leader == null ? "" : voter.leader.node;
  }

  @Override
  public long roundTripNanos() {
    return server.runtime.roundTrips().longestNanos();
  }

  @Override
  public Duration leaderAge() {
    return Duration.ofNanos(server.runtime.ticker().nanos() - termBeganNanos);
  }

  @Override
  public LogPosition applied() {
    return applied.get();
  }

  @Override
  public long visibleIndex() {
    return applied.visible();
  }

  @Override
  public CompletionStage<LogPosition> awaitApplied(long index, long deadlineNanos, int keyspace) {
    return applied.await(index, deadlineNanos, keyspace);
  }

  @Override
  public Readers readers() {
    return readers;
  }

  @Override
  public GroupStatus status() {
    return new GroupStatus(
        lineage(),
        leaderNodeId(),
        voter.isLeader(),
        leads(),
        term(),
        voter.committed,
        applied(),
        null,
        0);
  }
}
