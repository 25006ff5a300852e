package io.capstan.server.replication.rows;

import io.capstan.server.core.history.HistoryView;
import java.util.function.Function;

/**
 * The histories of one shard on this node, as requests see them.
 *
 * <p>Thread safety: safe for use by several threads.
 */
public interface HistoryReader {
  /**
   * Reads the history of a keyspace as it is at one moment.
   *
   * @throws io.capstan.error.CapstanException KEYSPACE_GONE, and what the reading throws
   */
  <T> T read(int keyspaceIncarnation, Function<HistoryView, T> reading);

  /** Converts a wall-clock time to the shard's lease time. */
  long leaseTime(long wallMillis);

  ChangeWaiters waiters();
}
