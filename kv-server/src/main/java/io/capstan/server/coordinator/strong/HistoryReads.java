package io.capstan.server.coordinator.strong;

import io.capstan.error.CapstanException;
import io.capstan.history.RecentChanges;
import io.capstan.log.v1.HistoryOutcome;
import io.capstan.ring.KeyRanges;
import io.capstan.runtime.Ticker;
import io.capstan.runtime.Timers;
import io.capstan.server.coordinator.request.OperationResponse;
import io.capstan.server.core.history.ChangeReads;
import io.capstan.server.core.history.HistoryView;
import io.capstan.server.core.history.LeaseReads;
import io.capstan.server.core.history.RangeReads;
import io.capstan.server.core.history.TransactionResults;
import io.capstan.server.strong.apply.HistoryReader;
import io.capstan.v1.ChangesResult;
import io.capstan.v1.HistoryRead;
import io.capstan.v1.HistoryResult;
import io.capstan.v1.KeyRange;
import io.capstan.v1.Outcome;
import io.capstan.v1.Position;
import io.capstan.v1.Range;
import io.capstan.v1.ReadChanges;
import io.capstan.v1.Transaction;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

/**
 * Reads of one keyspace's history on the local replica, performed after the consistency level is
 * satisfied.
 *
 * @param lineage the shard's lineage
 * @param recent the node-wide cache of recent changes, which never goes stale because changes are
 *     immutable
 * @param readers the executor that resumes a read after a wait
 */
record HistoryReads(
    HistoryReader history,
    long lineage,
    int keyspace,
    RecentChanges<Watched> recent,
    Executor readers) {
  /** The cache key shared by requests that receive the same changes. */
  record Watched(long lineage, int keyspace, KeyRange keys, boolean wantBefore) {}

  HistoryResult read(HistoryRead request, long nowMillis) {
    long leaseTime = request.hasLease() || request.hasLeases() ? history.leaseTime(nowMillis) : 0;
    Range range = request.getRange();
    boolean isCurrentRow =
        KeyRanges.isOne(range.getKeys()) && range.getAtCase() == Range.AtCase.AT_NOT_SET;
    Function<HistoryView, HistoryResult> reading = view -> read(view, request, leaseTime);
    return isCurrentRow ? history.lookUp(keyspace, reading) : history.read(keyspace, reading);
  }

  private static HistoryResult read(HistoryView view, HistoryRead request, long nowMillis) {
    HistoryResult.Builder result =
        HistoryResult.newBuilder()
            .setRevision(view.head().getRevision())
            .setCompacted(view.head().getCompacted());
    switch (request.getKindCase()) {
      case RANGE -> result.setRange(RangeReads.page(view, request.getRange()));
      case LEASE -> result.setLease(LeaseReads.one(view, request.getLease(), nowMillis));
      case LEASES -> result.setLeases(LeaseReads.all(view, request.getLeases(), nowMillis));
      case TRANSACTION ->
          result.setTransaction(TransactionResults.ofReadOnly(request.getTransaction(), view));
      case KIND_NOT_SET -> {}
    }
    return result.build();
  }

  /** Returns a page of changes. If there are none yet, waits once for a change (a long poll). */
  CompletionStage<ChangesResult> changes(
      ReadChanges request, long deadlineNanos, Ticker ticker, Timers timers) {
    if (request.getContinues()) {
      history.waiters().rememberKeys(keyspace);
    }
    ChangesResult page = page(request);
    long nanos = waitNanos(request, deadlineNanos, ticker);
    long next = page.getNext().getRevision();
    if (page.getChangesCount() > 0
        || next <= page.getRevision()
        || !request.hasFrom()
        || nanos <= 0) {
      return CompletableFuture.completedFuture(page);
    }
    return history
        .waiters()
        .await(keyspace, request.getKeys(), next, nanos, timers)
        .thenApplyAsync(
            from ->
                page(
                    request.toBuilder()
                        .setFrom(
                            from == next
                                ? page.getNext()
                                : Position.newBuilder().setRevision(from).build())
                        .build()),
            readers);
  }

  static long waitNanos(ReadChanges request, long deadlineNanos, Ticker ticker) {
    return Math.min(
        TimeUnit.MILLISECONDS.toNanos(Integer.toUnsignedLong(request.getWaitMillis())),
        (deadlineNanos - ticker.nanos()) / 2);
  }

  private ChangesResult page(ReadChanges request) {
    return history.read(keyspace, view -> page(view, pastCompaction(view, request)));
  }

  private ChangesResult page(HistoryView view, ReadChanges request) {
    Position from = request.getFrom();
    boolean mayBeShared =
        request.hasFrom()
            && !KeyRanges.isOne(request.getKeys())
            && from.getRevision() >= view.head().getCompacted();
    if (!mayBeShared) {
      return ChangeReads.page(view, request);
    }
    Watched watched = new Watched(lineage, keyspace, request.getKeys(), request.getWantBefore());
    ChangesResult cached = recent.from(watched, from);
    if (cached != null && request.getWaitMillis() == 0) {
      // A reader that does not wait wants the latest revision, and would ask again at once.
      readAhead(view, request, watched, cached.getNext());
      cached = recent.from(watched, from);
    }
    if (cached != null) {
      return cached.toBuilder()
          .setRevision(Math.max(cached.getRevision(), view.head().getRevision()))
          .build();
    }
    ChangesResult page = ChangeReads.page(view, request);
    recent.add(watched, from, page);
    return page;
  }

  /** Skips the compacted revisions that are known not to concern a running watch. */
  private ReadChanges pastCompaction(HistoryView view, ReadChanges request) {
    long from = request.getFrom().getRevision();
    long compacted = view.head().getCompacted();
    boolean missedNothing =
        request.getContinues()
            && request.hasFrom()
            && from < compacted
            && history.waiters().firstChange(keyspace, request.getKeys(), from) >= compacted;
    return missedNothing
        ? request.toBuilder().setFrom(Position.newBuilder().setRevision(compacted)).build()
        : request;
  }

  private void readAhead(HistoryView view, ReadChanges request, Watched watched, Position from) {
    if (from.getRevision() <= view.head().getRevision() && recent.from(watched, from) == null) {
      recent.add(watched, from, ChangeReads.page(view, request.toBuilder().setFrom(from).build()));
    }
  }

  /** Adds a transaction's reads to its response. Never fails, because the write is committed. */
  CompletionStage<OperationResponse> withRows(
      Transaction transaction, HistoryOutcome outcome, OperationResponse response) {
    if (!TransactionResults.wantRows(transaction, outcome)) {
      return CompletableFuture.completedFuture(response);
    }
    return CompletableFuture.supplyAsync(
            () ->
                history.read(
                    keyspace, view -> TransactionResults.withRows(transaction, outcome, view)),
            readers)
        .handle((result, failure) -> {
          Outcome.Builder builder = response.outcome().toBuilder();
          if (failure == null) {
            builder.getHistoryWriteBuilder().setTransaction(result);
          } else {
            String reason = CapstanException.from(failure).error().getMessage();
            builder.getHistoryWriteBuilder().getTransactionBuilder().setRowsMissing(reason);
          }
          return new OperationResponse(response.header(), builder.build());
        });
  }

  static boolean exceedsMaxBytes(ReadChanges read, ChangesResult page) {
    return read.getMaxBytes() > 0
        && page.getChangesCount() > 0
        && page.getSerializedSize() > read.getMaxBytes();
  }

  /** Withholds the changes of a page that exceeds the request's size limit. */
  static ChangesResult withinMaxBytes(ReadChanges read, ChangesResult page) {
    return exceedsMaxBytes(read, page)
        ? page.toBuilder().clearChanges().setNext(read.getFrom()).setWithheld(true).build()
        : page;
  }
}
