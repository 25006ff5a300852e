package io.capstan.server.strong.request;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.peer.v1.FreshnessRequest;
import io.capstan.peer.v1.FreshnessResponse;
import io.capstan.peer.v1.FreshnessResponse.GroupIndex;
import io.capstan.runtime.Futures;
import io.capstan.server.strong.log.ReadMode;
import io.capstan.server.strong.log.ReplicaRuntime;
import io.capstan.server.strong.log.ShardSettings;
import io.capstan.server.strong.raft.GroupReplica;
import io.capstan.server.strong.scheduling.SharedTimeouts.Alarm;
import java.util.List;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/**
 * Linearizable reads at a follower, which obtains a confirmed commit index from its leader and
 * applies it (reads.md R31). Thread-safe; never blocks.
 */
final class FollowerChecks {
  private static final GroupIndex UNCONFIRMED = GroupIndex.getDefaultInstance();

  private final GroupReplica group;
  private final PeerFreshness peers;
  private final String clusterId;
  private final ShardSettings settings;
  private final ReplicaRuntime runtime;
  private final RoundQueue<CompletableFuture<ReadPoint>> rounds;

  /** An index that was not applied in time. Until it is, reads go to the leader without a wait. */
  private volatile long missedIndex = Long.MIN_VALUE;

  FollowerChecks(
      GroupReplica group,
      PeerFreshness peers,
      String clusterId,
      ShardSettings settings,
      ReplicaRuntime runtime) {
    this.group = group;
    this.peers = peers;
    this.clusterId = clusterId;
    this.settings = settings;
    this.runtime = runtime;
    this.rounds = new RoundQueue<>(settings, runtime, this::roundTripNanos, this::begin);
  }

  private long roundTripNanos() {
    return runtime.roundTrips().nanos(group.leaderNodeId());
  }

  /** Returns how long a read may wait for this replica to apply an entry that its leader has. */
  long catchUpNanos() {
    return settings.sessionWaitMax().toNanos() + 2 * roundTripNanos();
  }

  /** Returns a read point, or fails with NOT_LEADER or OVERLOADED. */
  CompletionStage<ReadPoint> confirm(int keyspace) {
    group.readers().recordRead();
    String obstacle = obstacle();
    if (obstacle != null) {
      return CompletableFuture.failedFuture(redirect(obstacle));
    }
    CompletableFuture<ReadPoint> read = new CompletableFuture<>();
    return rounds.offer(read, keyspace) ? read : CompletableFuture.failedFuture(rounds.full());
  }

  private @Nullable String obstacle() {
    if (settings.readMode() == ReadMode.BARRIER) {
      return "raft-read-mode is barrier";
    }
    boolean behind =
        group.applied().index() < missedIndex
            || group.catchUpError() != null
            || group.stallError(Failure.NOT_LEADER) != null;
    return behind ? "it is behind" : null;
  }

  /** Returns the refusal that sends a read on to the leader. */
  CapstanException redirect(String reason) {
    String leader = group.leaderNodeId();
    return CapstanException.of(
            Failure.NOT_LEADER,
            "node %s cannot serve the read as a follower, because %s; %s"
                .formatted(
                    group.nodeId(),
                    reason,
                    leader.isEmpty() ? "no leader is known" : "the leader is " + leader))
        .withTryNode(leader);
  }

  private void begin(List<CompletableFuture<ReadPoint>> reads) {
    CompletableFuture<GroupIndex> answer = new CompletableFuture<>();
    Alarm timeout = runtime.scheduler().alarms().create(() -> answer.complete(UNCONFIRMED));
    // The leader may need a round of its own.
    timeout.setNoLaterThan(
        runtime.ticker().nanos()
            + settings.termCheckTimeout().toNanos()
            + 2 * runtime.roundTrips().longestNanos());
    Futures.onCompletion(
        CompletableFuture.completedFuture(group.leaderNodeId()).thenCompose(this::ask),
        (index, failure) -> answer.complete(failure == null ? index : UNCONFIRMED));
    Futures.onCompletion(
        answer,
        (index, failure) -> {
          timeout.cancel();
          runtime.scheduler().completions().add(reads.size(), () -> finish(index, reads));
        });
  }

  private CompletionStage<GroupIndex> ask(String leader) {
    FreshnessRequest request =
        FreshnessRequest.newBuilder()
            .setClusterId(clusterId)
            .setFrom(group.nodeId())
            .setNonce(runtime.random().nextLong())
            .addGroups(group.lineage())
            .addTerms(TermCheckHandler.term(group))
            .build();
    return leader.isEmpty()
        ? CompletableFuture.completedFuture(UNCONFIRMED)
        : peers.freshness(leader, request).thenApply(response -> indexIn(response, request));
  }

  private static GroupIndex indexIn(FreshnessResponse response, FreshnessRequest request) {
    if (response.getNonce() != request.getNonce() || response.getIndicesCount() != 1) {
      return UNCONFIRMED;
    }
    GroupIndex index = response.getIndices(0);
    return index.getGroup() == request.getGroups(0)
            && index.getTerm() == request.getTerms(0).getTerm()
        ? index
        : UNCONFIRMED;
  }

  private void finish(GroupIndex index, List<CompletableFuture<ReadPoint>> reads) {
    rounds.finished();
    if (!index.getConfirmed()) {
      refuse(reads, "no leader has confirmed its term");
      return;
    }
    runtime.events().readsConfirmed(reads.size());
    Futures.onCompletion(
        group.awaitApplied(index.getIndex(), runtime.ticker().nanos() + catchUpNanos()),
        (applied, failure) -> {
          if (failure == null) {
            ReadPoint point = point(applied.index(), index);
            reads.forEach(read -> read.complete(point));
          } else {
            missedIndex = index.getIndex();
            refuse(reads, "it is behind");
          }
        });
  }

  private static ReadPoint point(long applied, GroupIndex confirmed) {
    return new ReadPoint(
        applied,
        confirmed.getTerm(),
        false,
        confirmed.getReplicasList(),
        ReadPoint.Path.TERM_CHECK,
        OptionalLong.of(0),
        0);
  }

  private void refuse(List<CompletableFuture<ReadPoint>> reads, String reason) {
    CapstanException refusal = redirect(reason);
    reads.forEach(read -> read.completeExceptionally(refusal));
  }
}
