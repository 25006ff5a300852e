package io.capstan;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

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
  private final Transactions runner;
  private volatile @Nullable Throwable failedWrite;

  TransactionContext(io.capstan.client.TransactionContext raw, Transactions runner) {
    this.raw = raw;
    this.runner = runner;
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
    AsyncKeyspace<K, V> rows = runner.admit(keyspace);
    List<K> wanted = new ArrayList<>(keys);
    Map<K, V> found = new LinkedHashMap<>();
    translating(
        () -> {
          var values = raw.getAll(rows.name(), wanted.stream().map(rows::key).toList()).iterator();
          for (K key : wanted) {
            values.next().ifPresent(bytes -> found.put(key, rows.decodedValue(key, bytes)));
          }
        });
    return found;
  }

  /** Writes a row that does not expire, even if it did before. See {@link #putKeepingExpiry}. */
  public <K, V> void put(Keyspace<K, V> keyspace, K key, V value) {
    put(keyspace, key, value, Duration.ZERO);
  }

  /** Writes a row that expires after {@code ttl}, or never if {@code ttl} is zero. */
  public <K, V> void put(Keyspace<K, V> keyspace, K key, V value, Duration ttl) {
    write(keyspace, rows -> raw.put(rows.name(), rows.key(key), rows.value(value), ttl));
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
    write(
        keyspace, rows -> raw.putKeepingExpiry(rows.name(), rows.key(key), rows.value(value), ttl));
  }

  /** Deletes a row if it exists. */
  public <K, V> void delete(Keyspace<K, V> keyspace, K key) {
    write(keyspace, rows -> raw.delete(rows.name(), rows.key(key)));
  }

  /** Runs the body, and throws if it ignored a failed write, which a codec may have caused. */
  <T> T run(Function<TransactionContext, T> body) {
    T result = body.apply(this);
    Throwable ignored = failedWrite;
    if (ignored != null) {
      throw new IllegalStateException(
          "the transaction wrote nothing, because one of its calls failed; do not ignore "
              + ignored,
          ignored);
    }
    return result;
  }

  private <K, V> void write(Keyspace<K, V> keyspace, Consumer<AsyncKeyspace<K, V>> write) {
    try {
      translating(() -> write.accept(runner.admit(keyspace)));
    } catch (Throwable e) {
      failedWrite = e;
      throw e;
    }
  }

  private static void translating(Runnable operation) {
    try {
      operation.run();
    } catch (io.capstan.error.CapstanException e) {
      throw Failures.of(e, Transactions.VERB);
    }
  }
}
