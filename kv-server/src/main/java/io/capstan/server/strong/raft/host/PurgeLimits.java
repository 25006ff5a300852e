package io.capstan.server.strong.raft.host;

/** The node-level operations and limits that {@link RaftHost#purgeLogs} depends on. */
public interface PurgeLimits {
  /** Flushes everything that the appliers have written. */
  void flushRows();

  /**
   * Returns the approximate size of the rows on disk. A replica that lags by more log than this
   * catches up faster from a snapshot.
   */
  long rowBytes();

  /** Returns the free disk space beyond the reserve, which may be negative. */
  default long spareBytes() {
    return Long.MAX_VALUE;
  }

  /**
   * Returns the lowest index of a group that is held for a snapshot transfer, {@link
   * Long#MAX_VALUE} if there is none, or a negative value if the log must not be purged at all.
   */
  long held(long lineage);

  /**
   * Returns true if the logs should be purged even though little was written. An idle node would
   * otherwise keep the entries that it last retained for a lagging voter or a snapshot transfer.
   */
  default boolean isRecheckDue() {
    return false;
  }
}
