package io.capstan;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;

/**
 * The reads and writes of one attempt of {@link Capstan#transact}, in STRONG keyspaces without
 * history. Keyspaces with history have {@link Transaction} instead.
 *
 * <p>Reads are repeatable, and see the transaction's own writes. Separate reads may be stale or
 * inconsistent with each other, in which case the attempt does not commit. Writes are buffered
 * until the body returns. A keyspace argument supplies the name and codecs; its level, deadline and
 * receipts do not apply.
 *
 * <p>All methods throw {@link RefusedException} for other kinds of keyspaces, beyond 512 keys or 4
 * MiB, and after the deadline. They throw {@link IllegalStateException} once the body has returned,
 * and on any thread but the body's. After a failed write, the transaction cannot commit.
 */
public final class TransactionContext {
  private final io.capstan.client.TransactionContext raw;
  private final TransactionAdapter adapter;

  TransactionContext(io.capstan.client.TransactionContext raw, TransactionAdapter adapter) {
    this.raw = raw;
    this.adapter = adapter;
  }

  /** Returns the value of {@code key}, or empty if the row does not exist. */
  public <K, V> Optional<V> get(Keyspace<K, V> keyspace, K key) {
    return Optional.ofNullable(getAll(keyspace, Collections.singleton(key)).get(key));
  }

  /**
   * Returns the values of the keys that exist, in the order of {@code keys}. Rows that this attempt
   * has not read yet come from one snapshot.
   */
  public <K, V> Map<K, V> getAll(Keyspace<K, V> keyspace, Collection<K> keys) {
    AsyncKeyspace<K, V> rows = adapter.admit(keyspace);
    List<K> wanted = new ArrayList<>(keys);
    return TransactionAdapter.decode(
        rows, wanted, read(() -> raw.getAll(rows.name(), wanted.stream().map(rows::key).toList())));
  }

  /**
   * Returns a row with its version and expiry. The commit assigns versions and starts TTLs, so if
   * this transaction has written the row, its version is {@linkplain Version#isPending pending},
   * and a new expiry is an estimate.
   */
  public <K, V> Optional<Entry<K, V>> entry(Keyspace<K, V> keyspace, K key) {
    AsyncKeyspace<K, V> rows = adapter.admit(keyspace);
    return read(() -> raw.entry(rows.name(), rows.key(key)))
        .map(row -> TransactionAdapter.entry(rows, key, row));
  }

  /** Returns all rows whose encoded keys start with the encoded {@code prefix}. */
  public <K, V> List<Entry<K, V>> scan(Keyspace<K, V> keyspace, K prefix) {
    return scan(keyspace.range(prefix));
  }

  /** Returns all rows of a range. See {@link #scan(RowRange, int)}. */
  public <K, V> List<Entry<K, V>> scan(RowRange<K, V> range) {
    return scan(range, Integer.MAX_VALUE);
  }

  /**
   * Returns the first {@code limit} rows of a range, in its order, as {@link #entry} would. The
   * transaction conflicts if another one adds, changes or removes a row in the range, which ends at
   * the last row if the limit is reached.
   *
   * @throws IllegalArgumentException if {@code limit} is less than 1
   * @throws RefusedException beyond 10,000 rows in all scans, or until an upgrade from release 3 is
   *     finished
   */
  public <K, V> List<Entry<K, V>> scan(RowRange<K, V> range, int limit) {
    AsyncKeyspace<K, V> rows = adapter.admit(range);
    return read(() -> raw.scan(rows.name(), range.inTransaction(limit), range.filter())).stream()
        .map(rows::decodedRow)
        .toList();
  }

  /** Writes a row that does not expire, even if it did before. See {@link #putKeepingExpiry}. */
  public <K, V> void put(Keyspace<K, V> keyspace, K key, V value) {
    put(keyspace, key, value, Duration.ZERO);
  }

  /** Writes a row that expires after {@code ttl}, or never if {@code ttl} is zero. */
  public <K, V> void put(Keyspace<K, V> keyspace, K key, V value, Duration ttl) {
    adapter.write(keyspace, rows -> raw.put(rows.name(), rows.key(key), rows.value(value), ttl));
  }

  /**
   * Writes a value. An existing row keeps its expiry, including one that this transaction has set.
   * A new row does not expire.
   *
   * @throws RefusedException until an upgrade from release 3 is finished
   */
  public <K, V> void putKeepingExpiry(Keyspace<K, V> keyspace, K key, V value) {
    putKeepingExpiry(keyspace, key, value, Duration.ZERO);
  }

  /** Like {@link #putKeepingExpiry(Keyspace, Object, Object)}, but a new row gets the TTL. */
  public <K, V> void putKeepingExpiry(Keyspace<K, V> keyspace, K key, V value, Duration ttl) {
    adapter.write(
        keyspace, rows -> raw.putKeepingExpiry(rows.name(), rows.key(key), rows.value(value), ttl));
  }

  /** Deletes a row if it exists. */
  public <K, V> void delete(Keyspace<K, V> keyspace, K key) {
    adapter.write(keyspace, rows -> raw.delete(rows.name(), rows.key(key)));
  }

  /** Like {@link #increment(Keyspace, Object, long, Bounds)}, without bounds. */
  public <K, V> void increment(Keyspace<K, V> keyspace, K key, long delta) {
    increment(keyspace, key, delta, Bounds.NONE);
  }

  /**
   * Adds {@code delta} to a number stored as decimal text. An absent row counts as 0, and an
   * existing one keeps its expiry. If the transaction only increments the row, concurrent changes
   * of it cause no conflict.
   *
   * <p>If the sum is outside the bounds, the transaction fails with {@link OutOfBoundsException},
   * as do later reads of the row. Catch it outside the body.
   *
   * @throws RefusedException until an upgrade from release 3 is finished
   */
  public <K, V> void increment(Keyspace<K, V> keyspace, K key, long delta, Bounds bounds) {
    increment(keyspace, key, delta, bounds, Duration.ZERO);
  }

  /** Like {@link #increment(Keyspace, Object, long, Bounds)}, but a new row gets the TTL. */
  public <K, V> void increment(
      Keyspace<K, V> keyspace, K key, long delta, Bounds bounds, Duration ttl) {
    adapter.write(
        keyspace,
        rows ->
            raw.increment(
                rows.name(), adapter.incrementedKey(rows, key), delta, bounds.raw(), ttl));
  }

  /**
   * Lets the transaction commit only if the lock or leadership has been neither released nor taken
   * over, whatever the pauses and clocks. Otherwise the transaction fails with {@link
   * LockLostException}, and is not retried. The commit makes the check, even without writes.
   *
   * @throws LockLostException if the hold is closed
   * @throws RefusedException if the lock is in a keyspace with history
   * @throws IllegalArgumentException if another client acquired the hold
   */
  public void require(Hold hold) {
    adapter.require(hold, raw::require);
  }

  Set<String> writtenKeyspaces() {
    return adapter.writtenKeyspaces();
  }

  private <T> T read(Supplier<T> read) {
    try {
      return read.get();
    } catch (io.capstan.error.CapstanException e) {
      throw adapter.translate(e);
    }
  }
}
