package io.capstan;

import io.capstan.client.BatchOutcome;
import io.capstan.client.Expected;
import io.capstan.client.WriteOp;
import io.capstan.client.WriteResult;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * Several writes of a STRONG keyspace that happen together, or not at all, in the order in which
 * they were added.
 *
 * <p>Their keys must lie in one shard. Those that share a hash tag do, however many shards there
 * are, in a keyspace that was created with hash tags: {@code {user42}:cart} and {@code
 * {user42}:orders}.
 *
 * <p>Thread safety: none. Commit it once.
 */
public final class Batch<K, V> {
  private final Caller caller;
  private final Codec<K> keys;
  private final Codec<V> values;
  private final List<WriteOp> writes = new ArrayList<>();

  Batch(Caller caller, Codec<K> keys, Codec<V> values) {
    this.caller = caller;
    this.keys = keys;
    this.values = values;
  }

  public Batch<K, V> put(K key, V value) {
    return put(key, value, Duration.ZERO);
  }

  public Batch<K, V> put(K key, V value, Duration ttl) {
    return add(WriteOp.put(keys.encode(key), values.encode(value), ttl));
  }

  public Batch<K, V> putIfAbsent(K key, V value) {
    return putIfAbsent(key, value, Duration.ZERO);
  }

  /** Holds the whole batch back when there is a row. */
  public Batch<K, V> putIfAbsent(K key, V value, Duration ttl) {
    return compareAndSet(key, Expected.absent(), value, ttl);
  }

  public Batch<K, V> putIfPresent(K key, V value) {
    return putIfPresent(key, value, Duration.ZERO);
  }

  /** Holds the whole batch back when there is no row. */
  public Batch<K, V> putIfPresent(K key, V value, Duration ttl) {
    return compareAndSet(key, Expected.present(), value, ttl);
  }

  public Batch<K, V> replaceValue(K key, V expected, V value) {
    return replaceValue(key, expected, value, Duration.ZERO);
  }

  /** Holds the whole batch back when the row has another value, or there is none. */
  public Batch<K, V> replaceValue(K key, V expected, V value, Duration ttl) {
    return compareAndSet(key, Expected.value(values.encode(expected)), value, ttl);
  }

  public Batch<K, V> replace(K key, Version expected, V value) {
    return replace(key, expected, value, Duration.ZERO);
  }

  /** Holds the whole batch back when the row is not in this version. */
  public Batch<K, V> replace(K key, Version expected, V value, Duration ttl) {
    return compareAndSet(key, Expected.version(expected.toBytes()), value, ttl);
  }

  private Batch<K, V> compareAndSet(K key, Expected expected, V value, Duration ttl) {
    return add(WriteOp.compareAndSet(keys.encode(key), expected, values.encode(value), ttl));
  }

  public Batch<K, V> delete(K key) {
    return add(WriteOp.delete(keys.encode(key)));
  }

  /** Holds the whole batch back when the row is not in this version. */
  public Batch<K, V> delete(K key, Version expected) {
    return add(WriteOp.compareAndDelete(keys.encode(key), Expected.version(expected.toBytes())));
  }

  /** Holds the whole batch back when the row has another value, or there is none. */
  public Batch<K, V> deleteValue(K key, V expected) {
    return add(WriteOp.compareAndDelete(keys.encode(key), Expected.value(values.encode(expected))));
  }

  public Batch<K, V> increment(K key, long delta) {
    return increment(key, delta, Duration.ZERO);
  }

  /** The same; a number that was not there lives for {@code ttl}, others keep theirs. */
  public Batch<K, V> increment(K key, long delta, Duration ttl) {
    return add(WriteOp.increment(keys.encode(key), delta, ttl));
  }

  private Batch<K, V> add(WriteOp write) {
    writes.add(write);
    return this;
  }

  /**
   * Sends the batch.
   *
   * @return whether it was applied, and the version that each row written by it has; or the version
   *     of the row that was not as expected
   */
  public Conditional<V> commit() {
    Call.checkMayBlock();
    return call().await();
  }

  /** The same without blocking. */
  public CompletableFuture<Conditional<V>> commitAsync() {
    return call();
  }

  private Call<Conditional<V>> call() {
    return caller.write(
        "batch",
        null,
        sender ->
            sender
                .keyspace()
                .batchWrite(List.copyOf(writes))
                .thenApply(caller::answered)
                .thenApply(
                    outcome ->
                        new Conditional<>(outcome.applied(), version(outcome), Optional.empty())));
  }

  /** All writes of a batch have one version; a conditional delete does not tell it. */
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
