package io.capstan.client;

import io.capstan.client.watch.ChangeReader;
import io.capstan.client.watch.Watch;
import io.capstan.client.watch.WatchedShard;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.history.HistoryRequests;
import io.capstan.limits.Limits;
import io.capstan.v1.ChangesResult;
import io.capstan.v1.HistoryRead;
import io.capstan.v1.HistoryResult;
import io.capstan.v1.Operation;
import io.capstan.v1.Outcome;
import io.capstan.v1.Range;
import io.capstan.v1.RangeResult;
import io.capstan.v1.ReadChanges;
import io.capstan.v1.RowRevision;
import io.capstan.v1.Transaction;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.Flow;
import java.util.function.Function;

/**
 * Transactions, leases, past revisions and watches in one shard of a keyspace with history.
 * Revisions and leases are valid only in this shard and this incarnation of the keyspace: once the
 * keyspace is dropped, all requests fail, even if it is recreated. Thread-safe.
 *
 * <p>Stages complete like those of {@link AsyncKeyspace}, and reads use that keyspace's level.
 */
public final class ShardHistory implements HistoryOperations {
  private final AsyncKeyspace keyspace;
  private final int incarnation;
  private final int shard;
  private final HistoryRequests requests;

  ShardHistory(AsyncKeyspace keyspace, int incarnation, int shard) {
    this.incarnation = incarnation;
    this.keyspace = keyspace;
    this.shard = shard;
    this.requests = new HistoryRequests(shard, /* large= */ false);
  }

  public int shard() {
    return shard;
  }

  /** Returns whether {@code other} refers to the same shard of the same keyspace. */
  public boolean isSameAs(ShardHistory other) {
    return incarnation == other.incarnation && shard == other.shard;
  }

  /** Returns a view that reads at {@code level}. */
  public ShardHistory at(Level level) {
    return new ShardHistory(keyspace.with(keyspace.options().withLevel(level)), incarnation, shard);
  }

  @Override
  public CompletionStage<HistoryResult> transact(Transaction transaction) {
    return write(requests.transact(transaction));
  }

  /**
   * Runs a transaction under the limits of the etcd API, {@link Limits#LARGE_VALUE_BYTES_MAX} and
   * {@link Limits#LARGE_RANGE_BYTES_MAX}. Fails while an upgrade from release 2 is unfinished.
   */
  public CompletionStage<HistoryResult> transactLarge(Transaction transaction) {
    return write(new HistoryRequests(shard, /* large= */ true).transact(transaction));
  }

  /**
   * Grants a lease, which expires unless it is renewed within {@code ttl}.
   *
   * @param id the lease id, or 0 to let the shard choose one
   */
  public CompletionStage<HistoryResult> grant(long id, Duration ttl) {
    return write(requests.grant(id, ttl));
  }

  /** Renews a lease. Fails with LEASE_UNKNOWN if the lease has ended. */
  public CompletionStage<HistoryResult> keepAlive(long lease) {
    return write(requests.keepAlive(lease));
  }

  /** Revokes a lease and deletes its rows. */
  public CompletionStage<HistoryResult> revoke(long lease) {
    return write(requests.revoke(lease));
  }

  /** Discards the history before {@code revision}. */
  public CompletionStage<HistoryResult> compact(long revision) {
    return write(requests.compact(revision));
  }

  /** Returns the latest revision and the oldest retained one. */
  public CompletionStage<HistoryResult> revisions() {
    return read(requests.revisions());
  }

  @Override
  public CompletionStage<List<RowRevision>> allRows(RangeResult first) {
    return HistoryOperations.super.allRows(first);
  }

  @Override
  public CompletionStage<HistoryResult> range(Range range) {
    return read(requests.range(range));
  }

  public CompletionStage<HistoryResult> lease(HistoryRead.OneLease lease) {
    return read(requests.lease(lease));
  }

  /** Returns one page of leases, starting at the given id. */
  public CompletionStage<HistoryResult> leases(long start) {
    return read(requests.leases(start));
  }

  /** Returns one page of changes. The long polls of one client share requests. */
  @Override
  public CompletionStage<ChangesResult> changes(ReadChanges request) {
    ReadChanges own = request.toBuilder().setShard(shard).build();
    return own.hasFrom() && own.getWaitMillis() >= Watch.WAIT_MILLIS
        ? sharedReader(/* quiet= */ false).read(own, page -> page)
        : send(own);
  }

  CompletionStage<ChangesResult> send(ReadChanges request) {
    return submit(Operation.newBuilder().setReadChanges(request).build(), Outcome::getReadChanges);
  }

  private ChangeReader sharedReader(boolean quiet) {
    return PollSender.reader(keyspace, incarnation, quiet);
  }

  /**
   * Returns a publisher of the changes to a set of keys, delivered exactly once and in order. An
   * empty page reports progress about once per second.
   *
   * <p>Pages are fetched only on subscriber demand. A watch survives node failures. It fails with
   * REVISION_COMPACTED if it falls behind the retained history, and on any other non-transient
   * error.
   *
   * @param first the keys and start position
   * @param signals the executor that calls subscribers
   */
  public Flow.Publisher<ChangesResult> watch(ReadChanges first, Executor signals) {
    return Watch.publisher(
        () -> watched(/* quiet= */ false).source(first, page -> page),
        signals,
        keyspace.watchCalls().timers());
  }

  /** Returns this shard as a watch reads it. */
  WatchedShard watched(boolean quiet) {
    return new WatchedShard(shard, sharedReader(quiet), this::send, this::range);
  }

  private CompletionStage<HistoryResult> write(Operation operation) {
    return submit(operation, Outcome::getHistoryWrite);
  }

  private CompletionStage<HistoryResult> read(Operation operation) {
    return submit(operation, Outcome::getHistoryRead);
  }

  private <T> CompletionStage<T> submit(Operation operation, Function<Outcome, T> result) {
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
              return view.pinnedTarget(shard);
            })
        .thenApply(result);
  }
}
