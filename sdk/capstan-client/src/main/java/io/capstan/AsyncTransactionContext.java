package io.capstan;

import static java.util.concurrent.CompletableFuture.failedFuture;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/**
 * The reads and writes of one attempt of {@link Capstan#transactAsync}. {@link TransactionContext}
 * documents the methods. Thread-safe.
 *
 * <p>Reads may overlap, and complete on the client's callback executor. Each sees the writes that
 * were made before its call. A write returns at once; if its keyspace turns out to be unsuitable,
 * the transaction fails.
 */
public final class AsyncTransactionContext {
  private final io.capstan.client.AsyncTransactionContext raw;
  private final TransactionAdapter adapter;

  AsyncTransactionContext(
      io.capstan.client.AsyncTransactionContext raw, TransactionAdapter adapter) {
    this.raw = raw;
    this.adapter = adapter;
  }

  public <K, V> CompletableFuture<Optional<V>> get(Keyspace<K, V> keyspace, K key) {
    return getAll(keyspace, Collections.singleton(key))
        .thenApply(found -> Optional.ofNullable(found.get(key)));
  }

  public <K, V> CompletableFuture<Map<K, V>> getAll(Keyspace<K, V> keyspace, Collection<K> keys) {
    AsyncKeyspace<K, V> rows = adapter.admit(keyspace);
    List<K> wanted = new ArrayList<>(keys);
    return read(() -> raw.getAll(rows.name(), wanted.stream().map(rows::key).toList()))
        .thenApply(values -> TransactionAdapter.decode(rows, wanted, values));
  }

  public <K, V> CompletableFuture<Optional<Entry<K, V>>> entry(Keyspace<K, V> keyspace, K key) {
    AsyncKeyspace<K, V> rows = adapter.admit(keyspace);
    return read(() -> raw.entry(rows.name(), rows.key(key)))
        .thenApply(found -> found.map(row -> TransactionAdapter.entry(rows, key, row)));
  }

  public <K, V> CompletableFuture<List<Entry<K, V>>> scan(Keyspace<K, V> keyspace, K prefix) {
    return scan(keyspace.range(prefix));
  }

  public <K, V> CompletableFuture<List<Entry<K, V>>> scan(RowRange<K, V> range) {
    return scan(range, Integer.MAX_VALUE);
  }

  public <K, V> CompletableFuture<List<Entry<K, V>>> scan(RowRange<K, V> range, int limit) {
    AsyncKeyspace<K, V> rows = adapter.admit(range);
    return read(() -> raw.scan(rows.name(), range.inTransaction(limit), range.filter()))
        .thenApply(found -> found.stream().map(rows::decodedRow).toList());
  }

  public <K, V> void put(Keyspace<K, V> keyspace, K key, V value) {
    put(keyspace, key, value, Duration.ZERO);
  }

  public <K, V> void put(Keyspace<K, V> keyspace, K key, V value, Duration ttl) {
    adapter.write(keyspace, rows -> raw.put(rows.name(), rows.key(key), rows.value(value), ttl));
  }

  public <K, V> void putKeepingExpiry(Keyspace<K, V> keyspace, K key, V value) {
    putKeepingExpiry(keyspace, key, value, Duration.ZERO);
  }

  public <K, V> void putKeepingExpiry(Keyspace<K, V> keyspace, K key, V value, Duration ttl) {
    adapter.write(
        keyspace, rows -> raw.putKeepingExpiry(rows.name(), rows.key(key), rows.value(value), ttl));
  }

  public <K, V> void delete(Keyspace<K, V> keyspace, K key) {
    adapter.write(keyspace, rows -> raw.delete(rows.name(), rows.key(key)));
  }

  public <K, V> void increment(Keyspace<K, V> keyspace, K key, long delta) {
    increment(keyspace, key, delta, Bounds.NONE);
  }

  public <K, V> void increment(Keyspace<K, V> keyspace, K key, long delta, Bounds bounds) {
    increment(keyspace, key, delta, bounds, Duration.ZERO);
  }

  public <K, V> void increment(
      Keyspace<K, V> keyspace, K key, long delta, Bounds bounds, Duration ttl) {
    adapter.write(
        keyspace,
        rows ->
            raw.increment(
                rows.name(), adapter.incrementedKey(rows, key), delta, bounds.raw(), ttl));
  }

  public void require(Hold hold) {
    adapter.require(hold, raw::require);
  }

  private <T> CompletableFuture<T> read(Supplier<CompletableFuture<T>> read) {
    try {
      return read.get()
          .exceptionallyCompose(failure -> failedFuture(adapter.translateAny(failure)));
    } catch (RuntimeException e) {
      return failedFuture(adapter.translateAny(e));
    }
  }
}
