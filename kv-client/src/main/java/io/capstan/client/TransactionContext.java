package io.capstan.client;

import io.capstan.error.CapstanException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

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
 */
public interface TransactionContext {
  /** Returns a row's value, or empty if there is no row. */
  default Optional<byte[]> get(String keyspace, byte[] key) {
    return getAll(keyspace, List.of(key)).get(0);
  }

  /** Returns values in the order of {@code keys}. Rows not yet read come from one snapshot. */
  List<Optional<byte[]>> getAll(String keyspace, List<byte[]> keys);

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
   * @throws UnsupportedOperationException in an application's own implementation that does not
   *     override this method
   */
  default void putKeepingExpiry(String keyspace, byte[] key, byte[] value, Duration ttl) {
    throw new UnsupportedOperationException(
        getClass().getName() + " does not implement putKeepingExpiry");
  }

  /** Deletes a row if it exists. */
  void delete(String keyspace, byte[] key);
}
