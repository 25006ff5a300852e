package io.capstan.client;

import com.google.protobuf.ByteString;
import io.capstan.client.retry.Completion;
import io.capstan.client.retry.Request;
import io.capstan.client.retry.Requests;
import io.capstan.client.retry.UnknownWrite;
import io.capstan.client.routing.ClusterView;
import io.capstan.client.routing.Target;
import io.capstan.client.session.HeldToken;
import io.capstan.client.watch.WatchCalls;
import io.capstan.client.watch.WatchedKeyspace;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.ring.CrdtKey;
import io.capstan.ring.KeySlices;
import io.capstan.v1.IndexQuery;
import io.capstan.v1.Operation;
import io.capstan.v1.OperationHeader;
import io.capstan.v1.Outcome;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Non-blocking operations on one keyspace, with keys and values as bytes. Immutable.
 *
 * <p>Every stage completes by the deadline, and fails with a {@link CapstanException}. A definite
 * failure means that the request had no effect and never will. Otherwise, {@link UnknownWrite#of}
 * extracts the write to pass to {@link #retry}. Arguments that exceed a limit also fail the stage
 * instead of throwing.
 *
 * <p>Stages complete on the network thread that received the response. Callbacks attached without
 * an executor must not block: they stall all responses on that connection, and waiting in one for
 * another call of the same client deadlocks.
 */
public final class AsyncKeyspace {
  private final Requests requests;
  private final WatchCalls watchCalls;
  private final ExpiryCalls expiries;
  private final CrdtWriter crdts;
  private final @Nullable NearCache cache;
  private final String name;
  private final RequestOptions options;
  private final OperationHeader header;
  private final long deadlineNanos;
  private final Optional<HeldToken> session;

  AsyncKeyspace(
      Requests requests,
      WatchCalls watchCalls,
      ExpiryCalls expiries,
      CrdtWriter crdts,
      @Nullable NearCache cache,
      String name,
      RequestOptions options,
      Duration deadline,
      Optional<HeldToken> session) {
    this.requests = requests;
    this.watchCalls = watchCalls;
    this.expiries = expiries;
    this.crdts = crdts;
    this.cache = cache;
    this.session = session;
    this.name = name;
    this.options = options;
    this.deadlineNanos = options.deadline().orElse(deadline).toNanos();
    this.header = Operations.header(name, options);
  }

  private AsyncKeyspace(
      AsyncKeyspace original,
      OperationHeader header,
      long deadlineNanos,
      @Nullable NearCache cache,
      Optional<HeldToken> session) {
    this.requests = original.requests;
    this.watchCalls = original.watchCalls;
    this.expiries = original.expiries;
    this.crdts = original.crdts;
    this.cache = cache;
    this.session = session;
    this.name = original.name;
    this.options = original.options;
    this.deadlineNanos = deadlineNanos;
    this.header = header;
  }

  /** Returns a view without the cache, because a node must check an incarnation or reservation. */
  private AsyncKeyspace uncached(OperationHeader header, Duration deadline) {
    return new AsyncKeyspace(this, header, deadline.toNanos(), null, session);
  }

  /**
   * Returns a view whose requests fail with KEYSPACE_GONE in any other incarnation, unless it is 0.
   */
  AsyncKeyspace confinedTo(int incarnation, Duration deadline) {
    return uncached(header(incarnation), deadline);
  }

  /**
   * Returns a view whose requests fail once the keyspace with this incarnation is dropped or
   * replaced. They never reach a later keyspace of the same name.
   */
  public AsyncKeyspace boundTo(int keyspaceIncarnation) {
    return confinedTo(keyspaceIncarnation, deadline());
  }

  AsyncKeyspace withReservation(long id) {
    return id == header.getReservation()
        ? this
        : uncached(header.toBuilder().setReservation(id).build(), deadline());
  }

  public String name() {
    return name;
  }

  public RequestOptions options() {
    return options;
  }

  /** Returns a view of this keyspace with the given request options. */
  public AsyncKeyspace with(RequestOptions options) {
    return new AsyncKeyspace(
            requests, watchCalls, expiries, crdts, cache, name, options, deadline(), session)
        .withReservation(header.getReservation())
        .inIncarnation(header.getKeyspaceIncarnation());
  }

  private AsyncKeyspace inIncarnation(int incarnation) {
    return incarnation == 0
        ? this
        : uncached(header.toBuilder().setKeyspaceIncarnation(incarnation).build(), deadline());
  }

  /** Returns a view whose requests belong to {@code session} instead of the default session. */
  public AsyncKeyspace in(Session session) {
    return new AsyncKeyspace(this, header, deadlineNanos, cache, Optional.of(session.held()));
  }

  public CompletionStage<Answer<Optional<Value>>> get(byte[] key) {
    var cached = cache == null ? null : cache.read(this, List.of(key));
    return cached == null
        ? getFromCluster(key)
        : cached.thenApply(answer -> new Answer<>(answer.value().get(0), answer.receipts()));
  }

  CompletionStage<Answer<Optional<Value>>> getFromCluster(byte[] key) {
    return keyed(key, k -> Operations.get(k), outcome -> Results.value(outcome.getGet()));
  }

  /** Returns whether the row exists. The value is still transferred. */
  public CompletionStage<Answer<Boolean>> exists(byte[] key) {
    return get(key)
        .thenApply(answer -> new Answer<>(answer.value().isPresent(), answer.receipts()));
  }

  /** Writes a value. The result has the new version and whether a later write superseded it. */
  public CompletionStage<Answer<WriteResult.Put>> put(byte[] key, byte[] value) {
    return put(key, value, Duration.ZERO);
  }

  /**
   * Writes a value. The result has the new version and whether a later write superseded it.
   *
   * @param ttl the time to live, or zero for no expiration
   */
  public CompletionStage<Answer<WriteResult.Put>> put(byte[] key, byte[] value, Duration ttl) {
    return keyed(
        key,
        k -> Operations.put(k, ByteString.copyFrom(value), ttl),
        outcome -> Results.put(outcome.getPut()));
  }

  /**
   * Writes a value in a STRONG keyspace. An existing row keeps its expiry or lease. Fails with
   * VERSION_UNSUPPORTED until an upgrade from release 3 or earlier is finished.
   *
   * @param ttl the time to live if this call creates the row, or zero for no expiration
   */
  public CompletionStage<Answer<WriteResult.Put>> putKeepingExpiry(
      byte[] key, byte[] value, Duration ttl) {
    return expiries.putKeeping(this, key.clone(), ByteString.copyFrom(value), ttl);
  }

  /**
   * Writes a row that expires at a time on the {@link #clusterClock}, plus at most the latency of
   * the write. If that time has passed, the row expires immediately.
   */
  public CompletionStage<Answer<WriteResult.Put>> putUntil(
      byte[] key, byte[] value, Instant expiry) {
    return expiries.putUntil(this, key.clone(), value.clone(), expiry);
  }

  /**
   * Returns an estimate of the cluster's wall clock, with which to compare expiry times. It is the
   * client's own clock if no node reports its time, as in a secured cluster of release 2 or 3.
   */
  public CompletionStage<InstantSource> clusterClock() {
    return expiries.clusterClock(this);
  }

  /** Deletes a row. The result says whether it existed and whether the delete was superseded. */
  public CompletionStage<Answer<WriteResult.Delete>> delete(byte[] key) {
    return keyed(key, k -> Operations.delete(k), outcome -> Results.deleted(outcome.getDelete()));
  }

  /** Writes a value only if the row does not exist. */
  public CompletionStage<Answer<CasOutcome>> putIfAbsent(byte[] key, byte[] value) {
    return putIfAbsent(key, value, Duration.ZERO);
  }

  /**
   * Writes a value only if the row does not exist.
   *
   * @param ttl the time to live, or zero for no expiration
   */
  public CompletionStage<Answer<CasOutcome>> putIfAbsent(byte[] key, byte[] value, Duration ttl) {
    return compareAndSet(key, Expected.absent(), value, ttl);
  }

  /** Writes a value only if the row matches {@code expected}. */
  public CompletionStage<Answer<CasOutcome>> compareAndSet(
      byte[] key, Expected expected, byte[] value) {
    return compareAndSet(key, expected, value, Duration.ZERO);
  }

  /**
   * Writes a value only if the row matches {@code expected}.
   *
   * @param ttl the time to live, or zero for no expiration
   */
  public CompletionStage<Answer<CasOutcome>> compareAndSet(
      byte[] key, Expected expected, byte[] value, Duration ttl) {
    return keyed(
        key,
        k -> Operations.compareAndSet(k, expected, Optional.of(ByteString.copyFrom(value)), ttl),
        outcome -> Results.cas(outcome.getCompareAndSet()));
  }

  /**
   * Like {@link #compareAndSet}, but returns the current row if the condition fails, which saves a
   * read before the next attempt.
   */
  public CompletionStage<Answer<CasOutcome>> compareAndSetOrGet(
      byte[] key, Expected expected, byte[] value, Duration ttl) {
    return keyed(
        key,
        k ->
            Operations.compareAndSetOrGet(
                k, expected, Optional.of(ByteString.copyFrom(value)), ttl),
        outcome -> Results.cas(outcome.getCompareAndSet()));
  }

  /** Like {@link #compareAndSetOrGet}, but treats the expiry as {@link #putKeepingExpiry} does. */
  public CompletionStage<Answer<CasOutcome>> compareAndSetKeepingExpiry(
      byte[] key, Expected expected, byte[] value, Duration ttl) {
    return expiries.compareAndSetKeeping(
        this, key.clone(), expected, ByteString.copyFrom(value), ttl);
  }

  /**
   * Like {@link #compareAndSetKeepingExpiry} for the version of {@code current}, but works with
   * every release. A cluster that cannot keep the expiry gets the remaining TTL by the {@link
   * #clusterClock}.
   */
  public CompletionStage<Answer<CasOutcome>> replaceKeepingExpiry(
      byte[] key, Value current, byte[] value) {
    return expiries.replace(this, key.clone(), current, ByteString.copyFrom(value));
  }

  /** Deletes a row only if it matches {@code expected}. */
  public CompletionStage<Answer<CasOutcome>> compareAndDelete(byte[] key, Expected expected) {
    return keyed(
        key,
        k -> Operations.compareAndSet(k, expected, Optional.empty(), Duration.ZERO),
        outcome -> Results.cas(outcome.getCompareAndSet()));
  }

  /** Like {@link #compareAndDelete}, but returns the current row if the condition fails. */
  public CompletionStage<Answer<CasOutcome>> compareAndDeleteOrGet(byte[] key, Expected expected) {
    return keyed(
        key,
        k -> Operations.compareAndSetOrGet(k, expected, Optional.empty(), Duration.ZERO),
        outcome -> Results.cas(outcome.getCompareAndSet()));
  }

  /**
   * Atomically adds {@code delta} to a number stored as decimal text and returns the sum. A missing
   * row counts as 0, and an existing row keeps its TTL.
   */
  public CompletionStage<Answer<WriteResult.Increment>> increment(byte[] key, long delta) {
    return increment(key, delta, Duration.ZERO);
  }

  /**
   * Like {@link #increment(byte[], long)}, but for a counter that expires.
   *
   * @param ttl the time to live if this call creates the row, or zero for no expiration
   */
  public CompletionStage<Answer<WriteResult.Increment>> increment(
      byte[] key, long delta, Duration ttl) {
    return keyed(
        key,
        k -> Operations.increment(k, delta, ttl),
        outcome -> Results.incremented(outcome.getIncrement()));
  }

  /**
   * Resets a row's TTL without changing its value. The result says whether the row existed.
   *
   * @param ttl the time to live from now, or zero for no expiration
   */
  public CompletionStage<Answer<WriteResult.Touch>> touch(byte[] key, Duration ttl) {
    return keyed(
        key, k -> Operations.touch(k, ttl), outcome -> Results.touched(outcome.getTouch()));
  }

  /**
   * Atomically writes a value and returns the previous one. Fails with OLD_VALUE_TOO_LARGE, writing
   * nothing, if the previous value exceeds {@link io.capstan.limits.Limits#OLD_VALUE_BYTES_MAX}
   * bytes.
   *
   * @param ttl the time to live, or zero for no expiration
   */
  public CompletionStage<Answer<WriteResult.GetAndSet>> getAndSet(
      byte[] key, byte[] value, Duration ttl) {
    return getAndSet(key, Optional.of(ByteString.copyFrom(value)), ttl);
  }

  /** Atomically deletes a row and returns its value, with the size limit of {@link #getAndSet}. */
  public CompletionStage<Answer<WriteResult.GetAndSet>> getAndDelete(byte[] key) {
    return getAndSet(key, Optional.empty(), Duration.ZERO);
  }

  private CompletionStage<Answer<WriteResult.GetAndSet>> getAndSet(
      byte[] key, Optional<ByteString> value, Duration ttl) {
    return keyed(
        key,
        k -> Operations.getAndSet(k, value, ttl),
        outcome -> Results.exchanged(outcome.getGetAndSet()));
  }

  /**
   * Reads several keys. At level STRONG in a STRONG keyspace, all rows come from one point in time.
   * Each shard is read at its own point instead at weaker levels, in a keyspace with history, if
   * the rows exceed 4 MiB, or until an upgrade from release 2 is finished.
   *
   * @return the rows in the order of {@code keys}
   */
  public CompletionStage<Answer<List<Optional<Value>>>> batchGet(List<byte[]> keys) {
    var cached = cache == null ? null : cache.read(this, keys);
    return cached == null ? reads().batchGet(keys) : cached;
  }

  /**
   * Atomically writes several keys of a STRONG keyspace. Keys in different shards fail with
   * CROSS_SHARD in a keyspace with history, or until an upgrade from release 2 is finished.
   */
  public CompletionStage<Answer<BatchOutcome>> batchWrite(List<WriteOp> writes) {
    Operation operation;
    try {
      operation = Operations.batchWrite(writes);
    } catch (CapstanException e) {
      return CompletableFuture.failedFuture(e);
    }
    ByteString first = writes.get(0).key();
    return submit(
        operation,
        view -> view.targetOf(name, first),
        outcome -> Results.batch(outcome.getBatchWrite()));
  }

  /**
   * Returns a paginated scan of a range across all shards. Nothing is sent until the first page is
   * requested.
   */
  public Scanner scan(ScanRange range) {
    return scan(range, null);
  }

  /** Like {@link #scan(ScanRange)}, but returns only the rows that match the filter, if any. */
  public Scanner scan(ScanRange range, @Nullable KeyFilter filter) {
    return new Scanner(reads(), range, filter, null);
  }

  /**
   * Returns a paginated query of a secondary index. Nothing is sent until the first page is
   * requested. A page fails with INDEX_UNKNOWN or INDEX_BUILDING unless the index is ready.
   *
   * @param query the query, whose {@code limit} is the number of rows per page, or 0 for 256
   * @param limit the maximum total number of rows, or 0 for no limit
   * @param from the {@link ScanPage#next} of the same query, or null to start at the beginning
   * @throws io.capstan.error.CapstanException INVALID_ARGUMENT if the position is of another query
   */
  public Scanner query(IndexQuery query, long limit, @Nullable ScanPosition from) {
    return Scanner.ofQuery(reads(), query, limit, from, null);
  }

  /**
   * Returns a scan of the rows of a range that are in the same slice as {@code key}. EVENTUAL
   * keyspaces only.
   *
   * @param key any row key, which need not exist
   */
  public Scanner scanBeside(byte[] key, ScanRange range) {
    return Scanner.beside(reads(), range, ByteString.copyFrom(key));
  }

  /** Returns the protocol operations on a CRDT. Requires a keyspace that keeps siblings. */
  public CrdtRow crdt(CrdtKey key) {
    return new CrdtRow(this, crdts, key);
  }

  /** Returns true if one write can stand for writes through this view and the other. */
  boolean writesLike(AsyncKeyspace other) {
    return session.equals(other.session)
        && options.quorum() == other.options.quorum()
        && deadlineNanos == other.deadlineNanos;
  }

  /** Returns the keyspace's cached metadata, or empty if there is no such keyspace. */
  public CompletionStage<Optional<io.capstan.v1.Keyspace>> described() {
    return requests.viewWith(name, deadlineNanos).thenApply(view -> view.keyspace(name));
  }

  /**
   * Returns false if a response has announced newer metadata than {@link #described} returns. The
   * client is then fetching it.
   */
  public boolean isDescriptionCurrent() {
    return requests.isViewCurrent();
  }

  /**
   * Returns a stepwise deletion of a range across all shards. Nothing is deleted until the first
   * step is requested.
   *
   * @param range a range with a prefix, start or end, and without a limit
   */
  public RangeDeletion deleteRange(ScanRange range) {
    return deleteRange(range, null);
  }

  /**
   * Like {@link #deleteRange(ScanRange)}, but deletes only the rows that match the filter, if any.
   */
  public RangeDeletion deleteRange(ScanRange range, @Nullable KeyFilter filter) {
    return new RangeDeletion(this, reads(), range, filter);
  }

  /** Returns the history of the shard that holds {@code key}. Requires a keyspace with history. */
  public CompletionStage<ShardHistory> historyOf(byte[] key) {
    ByteString bytes = ByteString.copyFrom(key);
    return view().thenApply(view -> history(view, bytes));
  }

  /**
   * Returns the history of the shard that contains all keys with {@code prefix}. Fails with
   * CROSS_SHARD if they may span several shards.
   */
  public CompletionStage<ShardHistory> historyOfAll(byte[] prefix) {
    ByteString bytes = ByteString.copyFrom(prefix);
    return view()
        .thenApply(view -> {
          ShardHistory history = history(view, bytes);
          if (view.layout().initialCount() > 1
              && !view.isEventual(name)
              && view.hashedPart(name, bytes).length == prefix.length) {
            throw CapstanException.of(
                Failure.CROSS_SHARD,
                "the keys span several shards; give them the same {tag} in a keyspace created"
                    + " with --history and --hash-tags");
          }
          return history;
        });
  }

  /** Returns the factory for watches of this keyspace. */
  public Watches watches() {
    return new Watches(this);
  }

  /** Returns this keyspace's change feed. Its requests fail unless the feed is on. */
  public Feed feed() {
    return new Feed(this, 0);
  }

  ShardHistory history(ClusterView view, ByteString key) {
    int slice = view.keyspace(name).map(keyspace -> KeySlices.of(keyspace, key)).orElse(0);
    int shard = view.isEventual(name) ? 0 : view.layout().initialShardOf(slice).getId();
    return new ShardHistory(this, incarnation(view), shard);
  }

  CompletionStage<ClusterView> view() {
    return requests.viewWith(name, deadlineNanos);
  }

  /** Returns a view, which is refreshed once unless it describes this keyspace as expected. */
  CompletionStage<ClusterView> viewWhere(Predicate<io.capstan.v1.Keyspace> expected) {
    return requests.viewWhere(
        view -> view.keyspace(name).filter(expected).isPresent(), deadlineNanos);
  }

  /** Returns the latest view. Requires that {@link #view} has completed once. */
  ClusterView cachedView() {
    return Objects.requireNonNull(requests.cachedView());
  }

  Optional<HeldToken> session() {
    return session;
  }

  Duration deadline() {
    return Duration.ofNanos(deadlineNanos);
  }

  WatchCalls watchCalls() {
    return watchCalls;
  }

  WatchedKeyspace watched() {
    return new WatchedKeyspace(name, deadline(), requests, watchCalls);
  }

  int incarnation(ClusterView view) {
    return describedIn(view).getIncarnation();
  }

  io.capstan.v1.Keyspace describedIn(ClusterView view) {
    return view.keyspace(name)
        .orElseThrow(() ->
            CapstanException.of(Failure.KEYSPACE_UNKNOWN, "there is no keyspace '" + name + "'"));
  }

  OperationHeader header(int incarnation) {
    return header.toBuilder().setKeyspaceIncarnation(incarnation).build();
  }

  /** Sends an operation to the replicas of a key. */
  CompletionStage<Completion> submitTo(ByteString key, Operation operation) {
    return requests.submit(
        new Request(operation, header, view -> view.targetOf(name, key), deadlineNanos, session));
  }

  /** Sends an operation to one incarnation, so that it cannot reach a recreated keyspace. */
  CompletionStage<Outcome> submitTo(
      int incarnation, Operation operation, Function<ClusterView, Target> target) {
    return requests
        .submit(new Request(operation, header(incarnation), target, deadlineNanos, session))
        .thenApply(Completion::outcome);
  }

  /**
   * Runs one step of a range deletion in one shard. Fails with EPOCH_STALE, having deleted nothing,
   * if the target must be divided again.
   */
  CompletionStage<Answer<WriteResult.DeleteRange>> deleteRange(
      Target shard, Function<ClusterView, Target> route, ScanRange range, ByteString start) {
    return submit(
        Operations.deleteRange(shard.number(), range, start),
        view -> {
          if (!view.divide(name, shard).equals(List.of(shard))) {
            throw CapstanException.of(Failure.EPOCH_STALE, "the slices have migrated");
          }
          return route.apply(view);
        },
        outcome -> Results.rangeDeleted(outcome.getDeleteRange()));
  }

  ShardedReads reads() {
    return new ShardedReads(requests, header, deadlineNanos, session);
  }

  /**
   * Retries a write of unknown outcome under its original request id, so that it is applied at most
   * once. The retry uses this view's deadline.
   *
   * <p>Retries are possible only for a limited time. A STRONG shard forgets the id an hour after
   * the session's last use, and an EVENTUAL keyspace accepts a stamp for about 30 seconds
   * (STAMP_TOO_OLD afterward). After that, the outcome stays unknown and the failure carries no
   * {@link UnknownWrite}.
   *
   * @param write a write of this client, to any keyspace
   * @throws IllegalStateException if the write is already being retried, has been resolved, or was
   *     forgotten
   */
  public CompletionStage<Answer<WriteResult>> retry(UnknownWrite write) {
    return requests
        .retry(write, deadlineNanos)
        .thenApply(completion -> answer(completion, Results::written));
  }

  <T> CompletionStage<Answer<T>> keyed(
      byte[] key, Function<ByteString, Operation> operation, Function<Outcome, T> result) {
    try {
      ByteString bytes = ByteString.copyFrom(key);
      return submit(operation.apply(bytes), view -> view.targetOf(name, bytes), result);
    } catch (CapstanException e) {
      return CompletableFuture.failedFuture(e);
    }
  }

  private <T> CompletionStage<Answer<T>> submit(
      Operation operation, Function<ClusterView, Target> target, Function<Outcome, T> result) {
    return requests
        .submit(new Request(operation, header, target, deadlineNanos, session))
        .thenApply(completion -> answer(completion, result));
  }

  private <T> Answer<T> answer(Completion completion, Function<Outcome, T> result) {
    return new Answer<>(
        result.apply(completion.outcome()), Results.receipts(options.receipt(), completion));
  }
}
