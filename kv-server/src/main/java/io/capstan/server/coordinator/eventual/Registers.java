package io.capstan.server.coordinator.eventual;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.server.coordinator.request.OperationResponse;
import io.capstan.server.core.Row;
import io.capstan.server.core.quorum.ExpiryMark;
import io.capstan.server.core.quorum.LastWriteWins;
import io.capstan.server.core.quorum.QuorumRule;
import io.capstan.server.core.quorum.SessionFloor;
import io.capstan.server.eventual.quorum.ReadResult;
import io.capstan.server.eventual.quorum.ReplicaKey;
import io.capstan.server.eventual.quorum.SliceQuorums;
import io.capstan.v1.GetResult;
import io.capstan.v1.Outcome;
import io.capstan.v1.OutcomeHeader;
import io.capstan.v1.Quorum;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * The ABD protocol, which makes the rows of a keyspace linearizable registers without a leader
 * (quorums.md Q8; Attiya, Bar-Noy and Dolev, <em>Sharing Memory Robustly in Message-Passing
 * Systems</em>, 1995; for multiple writers, Lynch and Shvartsman, <em>Robust Emulation of Shared
 * Memory Using Dynamic Quorum-Acknowledged Broadcasts</em>, 1997). Thread-safe.
 *
 * <p>A write first reads the latest stamp from a majority, then stores the row on a majority with a
 * later stamp. A read returns a row only after a majority has stored it.
 */
final class Registers {
  private final SliceQuorums quorum;
  private final ClockSkew skew;

  Registers(SliceQuorums quorum, ClockSkew skew) {
    this.quorum = quorum;
    this.skew = skew;
  }

  /**
   * Rejects a write that would violate the register protocol.
   *
   * @throws CapstanException VERSION_UNSUPPORTED if the stamp may be earlier than that of a
   *     completed write, or INVALID_ARGUMENT for less than a global majority
   */
  static void checkWrite(EventualContext context) {
    String name = context.keyspace().getName();
    if (!context.header().getStampIsLater()) {
      throw CapstanException.of(
          Failure.VERSION_UNSUPPORTED,
          "keyspace '%s' has linearizable registers, which this client's release cannot write; upgrade the client"
              .formatted(name));
    }
    Quorum requested = context.header().getQuorum();
    if (requested == Quorum.QUORUM_ONE || requested == Quorum.QUORUM_LOCAL_MAJORITY) {
      throw CapstanException.of(
          Failure.INVALID_ARGUMENT,
          "keyspace '%s' has linearizable registers, whose writes need at least a majority; write with quorum majority or all"
              .formatted(name));
    }
  }

  /** Reads a key's latest stamp from a majority, and returns it in the session token. */
  CompletionStage<OperationResponse> latestStamp(EventualContext context) {
    ReplicaKey key = context.key(context.request().operation().getGet().getKey());
    QuorumRule majority = QuorumRule.majority(context.replicas(key.slice()));
    return context
        .reading(quorum)
        .read(key, majority, majority, SessionFloor.NONE, context.request().deadlineNanos())
        .thenApply(read -> {
          var header = OutcomeHeader.newBuilder();
          read.row()
              .map(LastWriteWins::stamp)
              .ifPresent(latest -> header.setSession(context.seenTime(latest)));
          GetResult empty = GetResult.getDefaultInstance();
          return new OperationResponse(header.build(), Outcome.newBuilder().setGet(empty).build());
        });
  }

  /**
   * Performs the write-back phase of a read, so that later reads see the same row or a newer one. A
   * majority must store the row, in both replica sets if the slice is moving. An expired row is
   * replaced with a tombstone, because a node whose clock is behind could still return it, unless
   * it has expired on every node.
   *
   * @return the result, whose row is visible unless it is a tombstone; fails with UNAVAILABLE if a
   *     majority does not store the row in time
   */
  CompletionStage<ReadResult> confirmed(EventualContext context, ReplicaKey key, ReadResult read) {
    if (read.row().isEmpty()) {
      return CompletableFuture.completedFuture(read);
    }
    Row row = read.row().get();
    boolean expired = !row.isDeleted() && !skew.expiryCheck().isLive(row);
    if (!read.settled() || (expired && !skew.hasExpiredForAll(row))) {
      return writeBack(context, key, expired ? ExpiryMark.of(row) : row, read);
    }
    return CompletableFuture.completedFuture(expired ? asTombstone(row, read) : read);
  }

  /** Returns a tombstone for a row expired everywhere, with its stamp for the session token. */
  private static ReadResult asTombstone(Row expired, ReadResult read) {
    Row tombstone = Row.tombstone(LastWriteWins.stamp(expired));
    return new ReadResult(Optional.of(tombstone), read.answered(), Set.of(), true);
  }

  private CompletionStage<ReadResult> writeBack(
      EventualContext context, ReplicaKey key, Row row, ReadResult read) {
    SliceQuorums traced = context.observed(quorum);
    CompletionStage<ReadResult> stored =
        CompletableFuture.completedFuture(
            new ReadResult(Optional.of(row), read.answered(), Set.of(), true));
    for (List<String> nodes : context.replicaSets(key.slice())) {

      stored =
          stored.thenCombine(
              traced.write(key, row, QuorumRule.majority(nodes), context.request().deadlineNanos()),
              (result, done) -> result);
    }
    return stored.exceptionallyCompose(failure ->
        CompletableFuture.failedFuture(
            CapstanException.of(
                Failure.UNAVAILABLE,
                "a majority must store the row before a read at level strong can return it: "
                    + CapstanException.from(failure).error().getMessage())));
  }
}
