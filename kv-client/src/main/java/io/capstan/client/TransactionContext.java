package io.capstan.client;

import io.capstan.error.CapstanException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The reads and writes of one attempt of a transaction, in STRONG keyspaces without history.
 *
 * <p>Reads block, are repeatable, and see the transaction's own writes. Separate reads may be
 * inconsistent with each other, in which case the attempt does not commit. Writes are buffered
 * until the commit. Arrays are copied.
 *
 * <p>All methods throw {@link IllegalStateException} after the attempt has ended. They throw {@link
 * CapstanException} with OPERATION_UNSUPPORTED for other kinds of keyspaces, and with
 * LIMIT_EXCEEDED beyond the limits on keys, bytes and duration. After a failed write, the
 * transaction cannot commit. The argument of a body is confined to the body's thread.
 *
 * <p>In an application's own implementation, {@link #entry}, {@link #scan}, {@link #increment},
 * {@link #require} and {@link #putKeepingExpiry} throw {@link UnsupportedOperationException} unless
 * it overrides them.
 */
public interface TransactionContext {
  /** Returns a row's value, or empty if there is no row. */
  default Optional<byte[]> get(String keyspace, byte[] key) {
    return getAll(keyspace, List.of(key)).get(0);
  }

  /** Returns values in the order of {@code keys}. Rows not yet read come from one snapshot. */
  List<Optional<byte[]>> getAll(String keyspace, List<byte[]> keys);

  /**
   * Returns a row's value, version and expiry. The commit assigns versions and starts TTLs, so a
   * row that this transaction has written has an empty version, and a new expiry is an estimate.
   */
  default Optional<Value> entry(String keyspace, byte[] key) {
    throw unsupported("entry");
  }

  /**
   * Returns the rows of a range, as {@link #entry} would. The transaction conflicts if another one
   * adds, changes or removes a row in the range, which ends at the last row if the limit is
   * reached. Values are transferred even for a keys-only scan, so that later gets agree with it.
   *
   * @throws CapstanException VERSION_UNSUPPORTED until an upgrade from release 3 is finished
   */
  default List<Row> scan(String keyspace, ScanRange range) {
    return scan(keyspace, range, null);
  }

  /**
   * Like {@link #scan(String, ScanRange)}, but returns only the rows that match a filter, if any.
   */
  default List<Row> scan(String keyspace, ScanRange range, @Nullable KeyFilter filter) {
    throw unsupported("scan");
  }

  /** Writes a row that does not expire. */
  default void put(String keyspace, byte[] key, byte[] value) {
    put(keyspace, key, value, Duration.ZERO);
  }

  /** Writes a row that expires after {@code ttl}, or never if {@code ttl} is zero. */
  void put(String keyspace, byte[] key, byte[] value, Duration ttl);

  /**
   * Writes a value. An existing row keeps its expiry, including one that this transaction has set.
   *
   * @param ttl the time to live if this call creates the row, or zero for no expiration
   * @throws CapstanException VERSION_UNSUPPORTED until an upgrade from release 3 is finished
   */
  default void putKeepingExpiry(String keyspace, byte[] key, byte[] value, Duration ttl) {
    throw unsupported("putKeepingExpiry");
  }

  /** Deletes a row if it exists. */
  void delete(String keyspace, byte[] key);

  /** Like {@link #increment(String, byte[], long, Bounds, Duration)}, without bounds or a TTL. */
  default void increment(String keyspace, byte[] key, long delta) {
    increment(keyspace, key, delta, Bounds.NONE);
  }

  /** Like {@link #increment(String, byte[], long, Bounds, Duration)}, without a TTL. */
  default void increment(String keyspace, byte[] key, long delta, Bounds bounds) {
    increment(keyspace, key, delta, bounds, Duration.ZERO);
  }

  /**
   * Adds {@code delta} to a number stored as decimal text. An absent row counts as 0. If the
   * transaction only increments the row, concurrent changes of it cause no conflict.
   *
   * <p>If the sum is outside the bounds, the commit and later reads of the row throw {@link
   * OutOfBoundsException}. NOT_A_NUMBER and NUMBER_OVERFLOW are reported in the same way.
   *
   * @param ttl the time to live if this call creates the row, or zero for no expiration
   * @throws CapstanException VERSION_UNSUPPORTED until an upgrade from release 3 is finished
   */
  default void increment(String keyspace, byte[] key, long delta, Bounds bounds, Duration ttl) {
    throw unsupported("increment");
  }

  /**
   * Makes the commit conditional on a row's version, without reading the row. If the row has
   * another version, or its keyspace another incarnation, the transaction is not retried, and fails
   * with the exception from {@code failure}. The transaction must not also read or write the row.
   * An {@link OpenTransaction} does not support this method.
   */
  default void require(
      String keyspace,
      int incarnation,
      byte[] key,
      byte[] version,
      Supplier<RuntimeException> failure) {
    throw unsupported("require");
  }

  private UnsupportedOperationException unsupported(String method) {
    return new UnsupportedOperationException(
        getClass().getName() + " does not implement " + method);
  }
}
