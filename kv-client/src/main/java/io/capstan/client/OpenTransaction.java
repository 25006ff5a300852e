package io.capstan.client;

import io.capstan.client.transaction.TransactionAttempt;
import io.capstan.client.transaction.TransactionConflict;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A transaction with an explicit commit and a single attempt. It holds nothing in the cluster
 * before the commit, so abandoning it is harmless. Thread-safe.
 */
public final class OpenTransaction implements TransactionContext, AutoCloseable {
  /** The longest time from {@link Transactions#begin} to the commit. */
  public static final Duration DURATION_MAX = Duration.ofMinutes(10);

  private final BlockingTransaction attempt;

  OpenTransaction(TransactionAttempt attempt) {
    this.attempt = new BlockingTransaction(attempt, null);
  }

  @Override
  public List<Optional<byte[]>> getAll(String keyspace, List<byte[]> keys) {
    return read(() -> attempt.getAll(keyspace, keys));
  }

  @Override
  public Optional<Value> entry(String keyspace, byte[] key) {
    return read(() -> attempt.entry(keyspace, key));
  }

  @Override
  public List<Row> scan(String keyspace, ScanRange range, @Nullable KeyFilter filter) {
    return read(() -> attempt.scan(keyspace, range, filter));
  }

  @Override
  public void put(String keyspace, byte[] key, byte[] value, Duration ttl) {
    attempt.put(keyspace, key, value, ttl);
  }

  @Override
  public void putKeepingExpiry(String keyspace, byte[] key, byte[] value, Duration ttl) {
    attempt.putKeepingExpiry(keyspace, key, value, ttl);
  }

  @Override
  public void delete(String keyspace, byte[] key) {
    attempt.delete(keyspace, key);
  }

  @Override
  public void increment(String keyspace, byte[] key, long delta, Bounds bounds, Duration ttl) {
    attempt.increment(keyspace, key, delta, bounds, ttl);
  }

  /**
   * Atomically validates the reads and applies the writes. The transaction ends even if this fails.
   *
   * @throws OutOfBoundsException if the reads are valid, but an increment violates its bounds
   * @throws CapstanException TRANSACTION_CONFLICT if a row changed after it was read, or any
   *     failure of a write. Retrying or looking up an unknown outcome yields a {@link
   *     WriteResult.Commit}.
   * @throws IllegalStateException if the transaction has already ended, or one of its writes failed
   */
  public void commit() {
    requireUnchanged(attempt.commit());
  }

  /** Reads rows, and reports a failed increment of one only if the reads so far are consistent. */
  private <T> T read(Supplier<T> read) {
    try {
      return read.get();
    } catch (CapstanException e) {
      if (TransactionAttempt.isFailedIncrement(e)) {
        requireUnchanged(attempt.validate());
      }
      throw e;
    }
  }

  private static void requireUnchanged(Optional<TransactionConflict> changed) {
    if (changed.isPresent()) {
      throw CapstanException.of(
          Failure.TRANSACTION_CONFLICT,
          "%s changed after the transaction read it, so nothing was written; run the transaction again"
              .formatted(changed.get().describe()));
    }
  }

  /** Ends the transaction and discards its writes, unless {@link #commit} was called. */
  @Override
  public void close() {
    attempt.close();
  }
}
