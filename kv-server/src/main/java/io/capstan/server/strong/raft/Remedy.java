package io.capstan.server.strong.raft;

import io.capstan.server.storage.StoreCorruptException;
import io.capstan.server.storage.StoreException;
import io.capstan.server.storage.StoreFullException;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/** The action needed to restart a replica that has stopped. */
public enum Remedy {
  /** Reopen the group from disk, because the failure may be transient. */
  GROUP,
  /** Reopen both the group and the row store, which rejects writes until it is reopened. */
  ROWS,
  /** An operator must intervene, because a restart would fail at the same entry. */
  OPERATOR;

  /**
   * Returns the remedy for a failure.
   *
   * @param cause the failure, or null if Ratis closed the group itself, because the process paused
   *     for too long
   */
  static Remedy of(@Nullable Throwable cause) {
    if (cause instanceof StoreCorruptException) {
      return OPERATOR;
    }
    // RocksDB resumes automatically after a full disk, but not after other write failures.
    if (cause == null || cause instanceof IOException || cause instanceof StoreFullException) {
      return GROUP;
    }
    return cause instanceof StoreException ? ROWS : OPERATOR;
  }
}
