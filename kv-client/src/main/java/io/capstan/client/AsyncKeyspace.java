package io.capstan.client;

import com.google.protobuf.ByteString;
import io.capstan.client.retry.Completion;
import io.capstan.client.retry.Request;
import io.capstan.client.retry.Requests;
import io.capstan.client.retry.UnknownWrite;
import io.capstan.client.routing.ClusterView;
import io.capstan.client.routing.Target;
import io.capstan.client.session.HeldToken;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.ring.Token;
import io.capstan.v1.Operation;
import io.capstan.v1.OperationHeader;
import io.capstan.v1.Outcome;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;

/**
 * One keyspace, asynchronously.
 *
 * <p>Every stage ends within the deadline. It fails with a {@link CapstanException}: a definite one
 * when the request did not and will not happen, otherwise one from which {@link UnknownWrite#of}
 * gets what {@link #retry} needs. Arguments that break a limit fail the stage too; nothing is
 * thrown.
 *
 * <p>Stages complete on the thread that the answer arrived on. What is chained to them without an
 * executor must not block: while it runs, no answer of that connection is read, and waiting there
 * for another call of the same client waits for ever.
 *
 * <p>Thread safety: immutable.
 */
public final class AsyncKeyspace {
  private final Requests requests;
  private final WatchCalls watchCalls;
  private final String name;
  private final RequestOptions options;
  private final OperationHeader header;
  private final long deadlineNanos;
  private final Optional<HeldToken> session;

  AsyncKeyspace(
      Requests requests,
      WatchCalls watchCalls,
      String name,
      RequestOptions options,
      Duration deadline,
      Optional<HeldToken> session) {
    this.requests = requests;
    this.watchCalls = watchCalls;
    this.session = session;
    this.name = name;
    this.options = options;
    this.deadlineNanos = options.deadline().orElse(deadline).toNanos();
    this.header = Operations.header(name, options);
  }

  public String name() {
    return name;
  }

  public RequestOptions options() {
    return options;
  }

  /** The same keyspace with other options. */
  public AsyncKeyspace with(RequestOptions options) {
    return new AsyncKeyspace(
        requests, watchCalls, name, options, Duration.ofNanos(deadlineNanos), session);
  }

  /** The same keyspace for requests of another session than the client's own. */
  public AsyncKeyspace in(Session session) {
    return new AsyncKeyspace(
        requests,
        watchCalls,
        name,
        options,
        Duration.ofNanos(deadlineNanos),
        Optional.of(session.held()));
  }

  public CompletionStage<Answer<Optional<Value>>> get(byte[] key) {
    return keyed(key, k -> Operations.get(k), outcome -> Results.value(outcome.getGet()));
  }

  /** Whether there is a row; its value travels all the same. */
  public CompletionStage<Answer<Boolean>> exists(byte[] key) {
    return get(key)
        .thenApply(answer -> new Answer<>(answer.value().isPresent(), answer.receipts()));
  }

  /** Answers with the version of the row as written, and whether a later write holds. */
  public CompletionStage<Answer<WriteResult.Put>> put(byte[] key, byte[] value) {
    return put(key, value, Duration.ZERO);
  }

  /**
   * Answers with the version of the row as written, and whether a later write holds.
   *
   * @param ttl how long the row lives; zero: for ever
   */
  public CompletionStage<Answer<WriteResult.Put>> put(byte[] key, byte[] value, Duration ttl) {
    return keyed(
        key,
        k -> Operations.put(k, ByteString.copyFrom(value), ttl),
        outcome -> Results.put(outcome.getPut()));
  }

  /** Answers with whether there was a row, and whether a later write holds. */
  public CompletionStage<Answer<WriteResult.Delete>> delete(byte[] key) {
    return keyed(key, k -> Operations.delete(k), outcome -> Results.deleted(outcome.getDelete()));
  }

  /** Writes only when there is no row. */
  public CompletionStage<Answer<CasOutcome>> putIfAbsent(byte[] key, byte[] value) {
    return putIfAbsent(key, value, Duration.ZERO);
  }

  /**
   * Writes only when there is no row.
   *
   * @param ttl how long the row that was written lives; zero: for ever
   */
  public CompletionStage<Answer<CasOutcome>> putIfAbsent(byte[] key, byte[] value, Duration ttl) {
    return compareAndSet(key, Expected.absent(), value, ttl);
  }

  /** Writes only when the row is as expected. */
  public CompletionStage<Answer<CasOutcome>> compareAndSet(
      byte[] key, Expected expected, byte[] value) {
    return compareAndSet(key, expected, value, Duration.ZERO);
  }

  /**
   * Writes only when the row is as expected.
   *
   * @param ttl how long the row that was written lives; zero: for ever
   */
  public CompletionStage<Answer<CasOutcome>> compareAndSet(
      byte[] key, Expected expected, byte[] value, Duration ttl) {
    return keyed(
        key,
        k -> Operations.compareAndSet(k, expected, Optional.of(ByteString.copyFrom(value)), ttl),
        outcome -> Results.cas(outcome.getCompareAndSet()));
  }

  /**
   * The same, answered with the row when it is not as expected: a caller that tries again need not
   * read first.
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

  /** Deletes only when the row is as expected. */
  public CompletionStage<Answer<CasOutcome>> compareAndDelete(byte[] key, Expected expected) {
    return keyed(
        key,
        k -> Operations.compareAndSet(k, expected, Optional.empty(), Duration.ZERO),
        outcome -> Results.cas(outcome.getCompareAndSet()));
  }

  /** The same, answered with the row when it is not as expected. */
  public CompletionStage<Answer<CasOutcome>> compareAndDeleteOrGet(byte[] key, Expected expected) {
    return keyed(
        key,
        k -> Operations.compareAndSetOrGet(k, expected, Optional.empty(), Duration.ZERO),
        outcome -> Results.cas(outcome.getCompareAndSet()));
  }

  /**
   * Adds to a number kept as decimal text, 0 when there is no row; answers with the sum, which
   * lives as long as the number that was there.
   */
  public CompletionStage<Answer<WriteResult.Increment>> increment(byte[] key, long delta) {
    return increment(key, delta, Duration.ZERO);
  }

  /**
   * The same for a number that goes away.
   *
   * @param ttl how long a number that was not there lives; zero: for ever
   */
  public CompletionStage<Answer<WriteResult.Increment>> increment(
      byte[] key, long delta, Duration ttl) {
    return keyed(
        key,
        k -> Operations.increment(k, delta, ttl),
        outcome -> Results.incremented(outcome.getIncrement()));
  }

  /**
   * Gives a row another life, and leaves its value. Answers with whether there was one.
   *
   * @param ttl how long it lives from now on; zero: for ever
   */
  public CompletionStage<Answer<WriteResult.Touch>> touch(byte[] key, Duration ttl) {
    return keyed(
        key, k -> Operations.touch(k, ttl), outcome -> Results.touched(outcome.getTouch()));
  }

  /**
   * Writes, and answers with the value that was there. One of more than {@link
   * io.capstan.limits.Limits#OLD_VALUE_BYTES_MAX} bytes is refused as OLD_VALUE_TOO_LARGE, and
   * nothing is written.
   *
   * @param ttl how long the row lives; zero: for ever
   */
  public CompletionStage<Answer<WriteResult.GetAndSet>> getAndSet(
      byte[] key, byte[] value, Duration ttl) {
    return getAndSet(key, Optional.of(ByteString.copyFrom(value)), ttl);
  }

  /** Deletes, and answers with the value that was there; of the same size at most. */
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
   * Reads many keys: one request for each shard concerned, each at one point of its shard's
   * history.
   *
   * @return in the order of the keys
   */
  public CompletionStage<Answer<List<Optional<Value>>>> batchGet(List<byte[]> keys) {
    return reads().batchGet(keys);
  }

  /**
   * Writes several keys of one shard, all or none. Keys of several shards are refused as
   * CROSS_SHARD before anything is sent.
   */
  public CompletionStage<Answer<BatchOutcome>> batchWrite(List<WriteOp> writes) {
    Operation operation;
    try {
      operation = Operations.batchWrite(writes);
    } catch (CapstanException e) {
      return CompletableFuture.failedFuture(e);
    }
    List<ByteString> keys = writes.stream().map(WriteOp::key).toList();
    return submit(
        operation,
        view -> Operations.oneTarget(view, name, keys),
        outcome -> Results.batch(outcome.getBatchWrite()));
  }

  /** Reads a range over all shards, page by page; nothing is fetched before the first page. */
  public Scanner scan(ScanRange range) {
    return new Scanner(reads(), range);
  }

  /**
   * Reads only those rows of a range that lie in the slice of a key. For EVENTUAL keyspaces.
   *
   * @param key need not have a row
   */
  public Scanner scanBeside(byte[] key, ScanRange range) {
    return new Scanner(reads(), range, Target.slices(List.of(Token.sliceOf(key))));
  }

  /** The keyspace as this client knows it; empty: there is none of this name. */
  public CompletionStage<Optional<io.capstan.v1.Keyspace>> described() {
    return requests.viewWith(name, deadlineNanos).thenApply(view -> view.keyspace(name));
  }

  /**
   * Deletes a range over all shards, step by step; nothing is deleted before the first.
   *
   * @param range with a prefix, a start or an end, and no limit
   */
  public RangeDeletion deleteRange(ScanRange range) {
    return new RangeDeletion(this, range);
  }

  /** The history of the shard that a key lies in, in a keyspace that keeps one. */
  public CompletionStage<ShardHistory> historyOf(byte[] key) {
    ByteString bytes = ByteString.copyFrom(key);
    return view().thenApply(view -> history(view, bytes));
  }

  /** The same for all keys with a prefix; fails with CROSS_SHARD unless they lie in one shard. */
  public CompletionStage<ShardHistory> historyOfAll(byte[] prefix) {
    ByteString bytes = ByteString.copyFrom(prefix);
    return view()
        .thenApply(
            view -> {
              ShardHistory history = history(view, bytes);
              if (view.shards().size() > 1
                  && !view.isEventual(name)
                  && view.hashedPart(name, bytes).length == prefix.length) {
                throw CapstanException.of(
                    Failure.CROSS_SHARD,
                    "the keys lie in several shards; they need the same {tag}, in a keyspace made with --history and --hash-tags");
              }
              return history;
            });
  }

  /** Watches of this keyspace. */
  public Watches watches() {
    return new Watches(this);
  }

  private ShardHistory history(ClusterView view, ByteString key) {
    int shard = view.isEventual(name) ? 0 : view.targetOf(name, key).number();
    return new ShardHistory(this, incarnation(view), shard);
  }

  CompletionStage<ClusterView> view() {
    return requests.viewWith(name, deadlineNanos);
  }

  Duration deadline() {
    return Duration.ofNanos(deadlineNanos);
  }

  WatchCalls watchCalls() {
    return watchCalls;
  }

  int incarnation(ClusterView view) {
    return view.keyspace(name)
        .orElseThrow(
            () ->
                CapstanException.of(
                    Failure.KEYSPACE_UNKNOWN, "there is no keyspace '" + name + "'"))
        .getIncarnation();
  }

  OperationHeader header(int incarnation) {
    return header.toBuilder().setKeyspaceIncarnation(incarnation).build();
  }

  /** Sends an operation to this life of the keyspace, and to no later one of its name. */
  CompletionStage<Outcome> submitTo(
      int incarnation, Operation operation, Function<ClusterView, Target> target) {
    return requests
        .submit(new Request(operation, header(incarnation), target, deadlineNanos, session))
        .thenApply(Completion::outcome);
  }

  CompletionStage<List<Target>> targets() {
    return reads().targets();
  }

  /** One step of a deletion, in one shard. */
  CompletionStage<Answer<WriteResult.DeleteRange>> deleteRange(
      Target shard, ScanRange range, ByteString start) {
    return submit(
        Operations.deleteRange(shard.number(), range, start),
        view -> shard,
        outcome -> Results.rangeDeleted(outcome.getDeleteRange()));
  }

  private ShardedReads reads() {
    return new ShardedReads(requests, header, deadlineNanos, session);
  }

  /**
   * Sends a write of unknown outcome again, under the id it had: it is applied at most once in all.
   * The deadline is this keyspace object's.
   *
   * <p>Not for ever: a STRONG shard forgets the id an hour after the session's last use, and in an
   * EVENTUAL keyspace a stamp is taken for some half a minute (STAMP_TOO_OLD afterwards). The
   * outcome then stays unknown, and no {@link UnknownWrite} is left.
   *
   * @param write of any keyspace of this client; not being retried now
   * @throws IllegalStateException if it is being retried, was answered or was forgotten
   */
  public CompletionStage<Answer<WriteResult>> retry(UnknownWrite write) {
    return requests
        .retry(write, deadlineNanos)
        .thenApply(completion -> answer(completion, Results::written));
  }

  private <T> CompletionStage<Answer<T>> keyed(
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
