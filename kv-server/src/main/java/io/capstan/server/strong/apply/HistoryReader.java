package io.capstan.server.strong.apply;

import io.capstan.server.core.history.HistoryView;
import java.util.function.Function;

/** Read access to the keyspace histories and change feeds of a local shard replica. Thread-safe. */
public interface HistoryReader {
  /**
   * Applies a function to a consistent snapshot of a keyspace's history. Exceptions from the
   * function propagate unchanged.
   *
   * @throws io.capstan.error.CapstanException KEYSPACE_GONE if the keyspace was dropped
   */
  <T> T read(int keyspaceIncarnation, Function<HistoryView, T> reading);

  /**
   * Performs {@link #read} through the row cache, for a few lookups. The function may run twice.
   */
  <T> T lookUp(int keyspaceIncarnation, Function<HistoryView, T> reading);

  /** Applies a function to a consistent snapshot of a keyspace's feed. Fails like {@link #read}. */
  <T> T readFeed(int keyspaceIncarnation, Function<FeedSnapshot, T> reading);

  /** Converts a wall-clock time to the shard's lease time. */
  long leaseTime(long wallMillis);

  ChangeWaiters waiters();
}
