package io.capstan;

import io.capstan.client.BatchOutcome;
import io.capstan.client.Expected;
import io.capstan.client.WriteOp;
import io.capstan.client.WriteResult;
import java.time.Duration;
import java.util.ArrayList;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BiFunction;
import java.util.function.Supplier;

/**
 * A group of writes to a STRONG keyspace that are applied atomically. If the condition of any write
 * fails, none is applied.
 *
 * <p>The keys may be in any shards, except in a keyspace with history. To read rows first, or to
 * write several keyspaces, use {@link Capstan#transact}.
 *
 * <p>Not thread-safe. Commit a batch only once.
 *
 * @param <K> the type of keys
 * @param <V> the type of values
 */
public final class Batch<K, V> {
  private final Caller caller;
  private final Codec<K> keys;
  private final Codec<V> values;
  private final Duration deadline;
  private final List<Supplier<WriteOp>> writes = new ArrayList<>();

  /** The conditions on values, by the identity of their encoded keys. */
  private final IdentityHashMap<byte[], ValueCondition<V>> conditions = new IdentityHashMap<>();

  Batch(Caller caller, Codec<K> keys, Codec<V> values, Duration deadline) {
    this.caller = caller;
    this.keys = keys;
    this.values = values;
    this.deadline = deadline;
  }

  /** Like {@link #put(Object, Object, Duration)}, but the row does not expire. */
  public Batch<K, V> put(K key, V value) {
    return put(key, value, Duration.ZERO);
  }

  /**
   * Adds an unconditional put.
   *
   * @param ttl the time to live, or zero for no expiration
   * @return this batch
   */
  public Batch<K, V> put(K key, V value, Duration ttl) {
    return add(WriteOp.put(keys.encode(key), values.encode(value), ttl));
  }

  /** Like {@link #putIfAbsent(Object, Object, Duration)}, but the row does not expire. */
  public Batch<K, V> putIfAbsent(K key, V value) {
    return putIfAbsent(key, value, Duration.ZERO);
  }

  /**
   * Adds a put that aborts the batch if the row exists.
   *
   * @param ttl the time to live, or zero for no expiration
   * @return this batch
   */
  public Batch<K, V> putIfAbsent(K key, V value, Duration ttl) {
    return compareAndSet(key, Expected.absent(), value, ttl);
  }

  /** Like {@link #putIfPresent(Object, Object, Duration)}, but the row does not expire. */
  public Batch<K, V> putIfPresent(K key, V value) {
    return putIfPresent(key, value, Duration.ZERO);
  }

  /**
   * Adds a put that aborts the batch if the row does not exist.
   *
   * @param ttl the time to live, or zero for no expiration
   * @return this batch
   */
  public Batch<K, V> putIfPresent(K key, V value, Duration ttl) {
    return compareAndSet(key, Expected.present(), value, ttl);
  }

  /** Like {@link #replaceValue(Object, Object, Object, Duration)}, but the row does not expire. */
  public Batch<K, V> replaceValue(K key, V expected, V value) {
    return replaceValue(key, expected, value, Duration.ZERO);
  }

  /**
   * Adds a put that aborts the batch unless the row has the {@code expected} value.
   *
   * @param ttl the time to live, or zero for no expiration
   * @return this batch
   */
  public Batch<K, V> replaceValue(K key, V expected, V value, Duration ttl) {
    byte[] bytes = values.encode(value).clone();
    return addIfValue(
        key, expected, (row, stored) -> WriteOp.compareAndSet(row, stored, bytes, ttl));
  }

  /** Like {@link #replace(Object, Version, Object, Duration)}, but the row does not expire. */
  public Batch<K, V> replace(K key, Version expected, V value) {
    return replace(key, expected, value, Duration.ZERO);
  }

  /**
   * Adds a put that aborts the batch unless the row has the {@code expected} version.
   *
   * @param ttl the time to live, or zero for no expiration
   * @return this batch
   */
  public Batch<K, V> replace(K key, Version expected, V value, Duration ttl) {
    return compareAndSet(key, Expected.version(expected.toBytes()), value, ttl);
  }

  private Batch<K, V> compareAndSet(K key, Expected expected, V value, Duration ttl) {
    return add(WriteOp.compareAndSet(keys.encode(key), expected, values.encode(value), ttl));
  }

  /**
   * Adds an unconditional delete. A missing row does not abort the batch.
   *
   * @return this batch
   */
  public Batch<K, V> delete(K key) {
    return add(WriteOp.delete(keys.encode(key)));
  }

  /**
   * Adds a delete that aborts the batch unless the row has the {@code expected} version.
   *
   * @return this batch
   */
  public Batch<K, V> delete(K key, Version expected) {
    return add(WriteOp.compareAndDelete(keys.encode(key), Expected.version(expected.toBytes())));
  }

  /**
   * Adds a delete that aborts the batch unless the row has the {@code expected} value.
   *
   * @return this batch
   */
  public Batch<K, V> deleteValue(K key, V expected) {
    return addIfValue(key, expected, WriteOp::compareAndDelete);
  }

  /**
   * Like {@link #increment(Object, long, Duration)}, but a row that the increment creates does not
   * expire.
   */
  public Batch<K, V> increment(K key, long delta) {
    return increment(key, delta, Duration.ZERO);
  }

  /**
   * Adds an increment of a number stored as decimal text. A missing row counts as 0.
   *
   * @param ttl the time to live if the increment creates the row; an existing row keeps its TTL
   * @return this batch
   */
  public Batch<K, V> increment(K key, long delta, Duration ttl) {
    return add(WriteOp.increment(keys.encode(key), delta, ttl));
  }

  private Batch<K, V> add(WriteOp write) {
    writes.add(() -> write);
    return this;
  }

  private Batch<K, V> addIfValue(K key, V expected, BiFunction<byte[], Expected, WriteOp> write) {
    byte[] row = keys.encode(key).clone();
    ValueCondition<V> condition = new ValueCondition<>(values, values.encode(expected).clone());
    conditions.put(row, condition);
    writes.add(() -> write.apply(row, condition.expected()));
    return this;
  }

  /**
   * Sends the batch and blocks for the result.
   *
   * @return whether the batch was applied, with the version shared by all rows it wrote or, if it
   *     was not applied, the version of a row that failed its condition
   * @throws RefusedException if the keys span shards of a keyspace with history; nothing is written
   * @throws OutcomeUnknownException if the batch may or may not have been applied
   */
  public Conditional<V> commit() {
    return call(caller.blocking()).await();
  }

  /** Like {@link #commit}, but does not block. */
  public CompletableFuture<Conditional<V>> commitAsync() {
    return call(caller);
  }

  private Call<Conditional<V>> call(Caller through) {
    return through.write(
        "batch",
        null,
        sender ->
            ValueCondition.write(
                    sender,
                    deadline,
                    raw -> raw.batchWrite(writes.stream().map(Supplier::get).toList()),
                    this::adoptEncodings)
                .thenApply(outcome ->
                    new Conditional<>(outcome.applied(), version(outcome), Optional.empty())));
  }

  /** Reads the compared rows of a failed batch, whose outcome does not include them. */
  private CompletionStage<Boolean> adoptEncodings(Caller sender, BatchOutcome outcome) {
    if (outcome.applied() || conditions.isEmpty() || values instanceof TextCodec) {
      return CompletableFuture.completedStage(false);
    }
    Caller reader =
        sender.with(sender.keyspace().options().withLevel(io.capstan.client.Level.STRONG));
    return ManyRows.get(
            reader,
            conditions.keySet(),
            Codec.bytes(),
            (key, row) -> Objects.requireNonNull(conditions.get(key)).adopt(row))
        .handle((adopted, failure) -> adopted != null && adopted.containsValue(true));
  }

  /** Returns the version shared by a batch's writes, which conditional deletes do not report. */
  static Optional<Version> version(BatchOutcome outcome) {
    return outcome.results().stream()
        .map(Batch::version)
        .filter(version -> version.length > 0)
        .reduce((first, last) -> last)
        .map(Version::new);
  }

  private static byte[] version(WriteResult result) {
    if (result instanceof WriteResult.Put put) {
      return put.version();
    }
    if (result instanceof WriteResult.Delete delete) {
      return delete.version();
    }
    if (result instanceof WriteResult.Increment increment) {
      return increment.version();
    }
    return result instanceof WriteResult.CompareAndSet cas
        ? cas.outcome().version().orElse(new byte[0])
        : new byte[0];
  }
}
