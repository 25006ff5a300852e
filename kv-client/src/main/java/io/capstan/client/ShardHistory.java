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
import io.capstan.v1.Range;
import io.capstan.v1.ReadChanges;
import io.capstan.v1.Transaction;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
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
  private final Map<ReadChanges, CompletableFuture<ChangesResult>> underWay =
      new ConcurrentHashMap<>();

  ShardHistory(AsyncKeyspace keyspace, int incarnation, int shard) {
    this.incarnation = incarnation;
    this.keyspace = keyspace;
    this.shard = shard;
  }

  public int shard() {
    return shard;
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

  /** One page of changes. */
  public CompletionStage<ChangesResult> changes(ReadChanges request) {
    return submit(
        Operation.newBuilder().setReadChanges(request.toBuilder().setShard(shard)),
        Outcome::getChanges);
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
    return subscriber -> new Watch(this::sharedChanges, first, subscriber, signals).start();
  }

  /** Watches of the same keys that are equally far share one request. */
  private CompletionStage<ChangesResult> sharedChanges(ReadChanges request) {
    if (!request.hasFrom()) {
      return changes(request); // where "now" is depends on when it is asked
    }
    CompletableFuture<ChangesResult> page = new CompletableFuture<>();
    CompletableFuture<ChangesResult> earlier = underWay.putIfAbsent(request, page);
    if (earlier != null) {
      return earlier;
    }
    var unused =
        changes(request)
            .whenComplete(
                (found, failure) -> {
                  underWay.remove(request);
                  if (failure == null) {
                    page.complete(found);
                  } else {
                    page.completeExceptionally(failure);
                  }
                });
    return page;
  }

  private CompletionStage<HistoryResult> write(HistoryWrite.Builder write) {
    return submit(
        Operation.newBuilder().setHistoryWrite(write.setShard(shard)), Outcome::getHistory);
  }

  private CompletionStage<HistoryResult> read(HistoryRead.Builder read) {
    return submit(Operation.newBuilder().setHistoryRead(read.setShard(shard)), Outcome::getHistory);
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
