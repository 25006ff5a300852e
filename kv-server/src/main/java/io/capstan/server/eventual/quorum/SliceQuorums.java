package io.capstan.server.eventual.quorum;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.server.core.Row;
import io.capstan.server.core.quorum.QuorumRule;
import io.capstan.server.core.quorum.SessionFloor;
import io.capstan.server.observability.stages.Stages;
import io.capstan.server.observability.tracing.Span;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.LongPredicate;

/** Quorum reads and writes on the replicas of EVENTUAL slices. Thread-safe; never blocks. */
public interface SliceQuorums {
  /**
   * Sends a row to all replicas, and completes when a write quorum has stored it.
   *
   * @param deadlineNanos the deadline on the ticker
   * @return the result; fails with UNAVAILABLE if too few replicas are reachable, or
   *     OUTCOME_UNKNOWN if too few acknowledge
   */
  CompletionStage<WriteResult> write(
      ReplicaKey key, Row row, QuorumRule needed, long deadlineNanos);

  /**
   * Writes rows that have the same replicas like {@link #write}, with one request per replica.
   * Either all rows or none must be removals, because only the first is checked against full disks.
   * If the stage fails with a definite error, no row was sent.
   */
  default CompletionStage<PackedWriteResult> writeAll(
      List<ReplicaWrite> rows, QuorumRule needed, long deadlineNanos) {
    return CompletableFuture.failedFuture(
        CapstanException.of(Failure.OPERATION_UNSUPPORTED, "rows must be written one at a time"));
  }

  /**
   * Reads a row from a read quorum, and from further replicas if the session's floor requires it.
   *
   * @param settled the replicas that must have the row for it to count as settled
   * @param deadlineNanos the deadline on the ticker
   * @return the result; fails with UNAVAILABLE if too few replicas respond, or NOT_CAUGHT_UP if no
   *     response satisfies the floor
   */
  CompletionStage<ReadResult> read(
      ReplicaKey key,
      QuorumRule needed,
      QuorumRule settled,
      SessionFloor floor,
      long deadlineNanos);

  /**
   * Reads keys that have the same replicas, with one request per replica and without read repair.
   * Keys on which the read quorum does not agree are skipped, and so are all keys if there is no
   * quorum. The caller must {@link #read} those.
   *
   * @param deadlineNanos the deadline on the ticker
   * @return the rows; the stage never fails
   */
  default CompletionStage<AgreedRows> readAgreed(
      List<ReplicaKey> keys, QuorumRule needed, long deadlineNanos) {
    return CompletableFuture.completedFuture(AgreedRows.none());
  }

  /**
   * Reads a page from enough replicas to satisfy the quorum of each slice.
   *
   * @param needs the quorums required for the request's slices
   * @param deadlineNanos the deadline on the ticker
   * @return the pages by node; if too few replicas respond, fails with a replica's non-retryable
   *     error if there was one, and otherwise with UNAVAILABLE
   */
  CompletionStage<Map<String, RowPage>> pages(
      PageRequest request, Collection<QuorumRule> needs, long deadlineNanos);

  /** Returns a view whose calls to replicas are traced as children of the request's span. */
  default SliceQuorums under(Span request) {
    return this;
  }

  /** Returns a view that records its calls to replicas as the waits of one request. */
  default SliceQuorums timed(Stages stages) {
    return this;
  }

  /**
   * Returns a view for writing one row to overlapping replica sets, which sends the row to each
   * replica only once. All of these writes must be started by the same thread.
   */
  default SliceQuorums storingOnce() {
    return this;
  }

  /**
   * Returns a view whose reads report the memory of the rows that they receive. A read fails with
   * OVERLOADED if {@code memory} rejects a number of bytes.
   */
  default SliceQuorums charging(LongPredicate memory) {
    return this;
  }

  /** Returns a view whose reads of single rows do not wait for this node's disk to sync them. */
  default SliceQuorums unsynced() {
    return this;
  }
}
