package io.capstan.client;

import io.capstan.client.routing.Target;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.limits.Limits;
import io.capstan.v1.ChangesResult;
import io.capstan.v1.HistoryRead;
import io.capstan.v1.HistoryResult;
import io.capstan.v1.HistoryWrite;
import io.capstan.v1.Lease;
import io.capstan.v1.Operation;
import io.capstan.v1.Outcome;
import io.capstan.v1.Position;
import io.capstan.v1.Range;
import io.capstan.v1.RangeResult;
import io.capstan.v1.ReadChanges;
import io.capstan.v1.RowRevision;
import io.capstan.v1.Transaction;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.Flow;
import java.util.function.Function;

/**
 * One shard of a keyspace with history: transactions, leases, earlier revisions, and watches.
 * Revisions and leases mean nothing in other shards, nor in a later keyspace of the same name: once
 * this one is dropped, all requests fail.
 *
 * <p>Stages end as those of {@link AsyncKeyspace} do, and reads have its level.
 *
 * <p>Thread safety: safe for use by several threads.
 */
public final class ShardHistory {
  private final AsyncKeyspace keyspace;
  private final int incarnation;
  private final int shard;

  ShardHistory(AsyncKeyspace keyspace, int incarnation, int shard) {
    this.incarnation = incarnation;
    this.keyspace = keyspace;
    this.shard = shard;
  }

  public int shard() {
    return shard;
  }

  /** Whether the two are the same shard of the same keyspace. */
  public boolean isSameAs(ShardHistory other) {
    return incarnation == other.incarnation && shard == other.shard;
  }

  /** The same for reads at another level. */
  public ShardHistory at(Level level) {
    return new ShardHistory(keyspace.with(keyspace.options().withLevel(level)), incarnation, shard);
  }

  public CompletionStage<HistoryResult> transact(Transaction transaction) {
    return write(HistoryWrite.newBuilder().setTransaction(transaction));
  }

  /**
   * Makes a lease, which ends unless it is kept alive within its time to live.
   *
   * @param id 0: the shard chooses one
   */
  public CompletionStage<HistoryResult> grant(long id, Duration ttl) {
    return write(
        HistoryWrite.newBuilder()
            .setGrant(Lease.newBuilder().setId(id).setTtlMillis(ttl.toMillis())));
  }

  /** Has the time of a lease begin again; LEASE_UNKNOWN when it has ended. */
  public CompletionStage<HistoryResult> keepAlive(long lease) {
    return write(HistoryWrite.newBuilder().setKeepAlive(lease));
  }

  /** Ends a lease, and deletes its rows. */
  public CompletionStage<HistoryResult> revoke(long lease) {
    return write(HistoryWrite.newBuilder().setRevoke(lease));
  }

  /** Forgets what was before a revision. */
  public CompletionStage<HistoryResult> compact(long revision) {
    return write(HistoryWrite.newBuilder().setCompact(revision));
  }

  /** The latest revision, and the first one that is kept. */
  public CompletionStage<HistoryResult> revisions() {
    return read(HistoryRead.newBuilder());
  }

  /** The rows of a page, and of all that follow it. */
  public CompletionStage<List<RowRevision>> allRows(RangeResult first) {
    return allRows(first, new ArrayList<>());
  }

  private CompletionStage<List<RowRevision>> allRows(RangeResult page, List<RowRevision> rows) {
    rows.addAll(page.getRowsList());
    return page.hasNext()
        ? range(page.getNext()).thenCompose(next -> allRows(next.getRange(), rows))
        : CompletableFuture.completedFuture(rows);
  }

  /** One page of rows, as they are or were. */
  public CompletionStage<HistoryResult> range(Range range) {
    return read(HistoryRead.newBuilder().setRange(range));
  }

  public CompletionStage<HistoryResult> lease(HistoryRead.OneLease lease) {
    return read(HistoryRead.newBuilder().setLease(lease));
  }

  /** One page of the leases, from an id on. */
  public CompletionStage<HistoryResult> leases(long start) {
    return read(
        HistoryRead.newBuilder().setLeases(HistoryRead.Leases.newBuilder().setStart(start)));
  }

  /** One page of changes. Equal requests of one client that wait share one request. */
  public CompletionStage<ChangesResult> changes(ReadChanges request) {
    return keyspace
        .watchCalls()
        .changes(
            asked(request),
            sent -> submit(Operation.newBuilder().setReadChanges(sent), Outcome::getReadChanges));
  }

  /**
   * The changes of some keys, page by page: each once, in their order, and none left out. A page
   * without changes comes about once a second, and says how far the watch is.
   *
   * <p>A page is read only when the subscriber asks for one. A watch outlasts the loss of nodes. It
   * ends with REVISION_COMPACTED when it falls behind what the keyspace keeps, and with every other
   * failure that no retry would mend.
   *
   * @param first says which keys, and from where
   * @param signals calls the subscribers
   */
  public Flow.Publisher<ChangesResult> watch(ReadChanges first, Executor signals) {
    return Watch.publisher(() -> source(first, page -> page), signals);
  }

  /** The pages from a request on, as a watch delivers them. */
  <T> Watch.Source<T> source(ReadChanges request, Function<ChangesResult, T> told) {
    ReadChanges waiting = request.toBuilder().setWaitMillis(Watch.WAIT_MILLIS).build();
    WatchCalls.Asked watch = asked(waiting).fromAnywhere();
    keyspace.watchCalls().begins(watch);
    // The first page comes from a node, which alone knows whether its start is compacted.
    return () -> arrival(changes(waiting), watch, told);
  }

  private <T> CompletionStage<Watch.Arrival<T>> arrival(
      CompletionStage<ChangesResult> read,
      WatchCalls.Asked watch,
      Function<ChangesResult, T> told) {
    return read.thenApply(
        page ->
            next -> {
              Position from = page.getNext();
              next.accept(() -> arrival(nextPage(watch, from), watch, told));
              return told.apply(page);
            });
  }

  private CompletionStage<ChangesResult> nextPage(WatchCalls.Asked watch, Position from) {
    return keyspace
        .watchCalls()
        .next(watch, from, () -> changes(watch.request().toBuilder().setFrom(from).build()));
  }

  private WatchCalls.Asked asked(ReadChanges request) {
    return new WatchCalls.Asked(
        keyspace.header(incarnation), request.toBuilder().setShard(shard).build());
  }

  private CompletionStage<HistoryResult> write(HistoryWrite.Builder write) {
    return submit(
        Operation.newBuilder().setHistoryWrite(write.setShard(shard)), Outcome::getHistoryWrite);
  }

  private CompletionStage<HistoryResult> read(HistoryRead.Builder read) {
    return submit(
        Operation.newBuilder().setHistoryRead(read.setShard(shard)), Outcome::getHistoryRead);
  }

  private <T> CompletionStage<T> submit(Operation.Builder request, Function<Outcome, T> result) {
    Operation operation = request.build();
    try {
      Limits.checkFrame(operation.getSerializedSize());
    } catch (CapstanException e) {
      return CompletableFuture.failedFuture(e);
    }
    return keyspace
        .submitTo(
            incarnation,
            operation,
            view -> {
              if (view.isEventual(keyspace.name())) {
                throw CapstanException.of(
                    Failure.OPERATION_UNSUPPORTED,
                    "keyspace '%s' is EVENTUAL, and has no history".formatted(keyspace.name()));
              }
              return Target.shard(shard);
            })
        .thenApply(result);
  }
}
