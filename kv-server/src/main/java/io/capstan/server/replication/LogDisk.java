package io.capstan.server.replication;

import java.io.IOException;

/**
 * A hook that runs immediately before Ratis syncs a Raft log to disk.
 *
 * <p>Thread safety: called by each group's log writer thread; may block.
 */
@FunctionalInterface
public interface LogDisk {
  /** A no-op hook. */
  LogDisk SYSTEM = () -> {};

  /**
   * Blocks until the sync may begin.
   *
   * @throws IOException to fail the sync, which stops the replica
   */
  void beforeSync() throws IOException;
}
