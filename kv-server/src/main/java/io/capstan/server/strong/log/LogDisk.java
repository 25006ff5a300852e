package io.capstan.server.strong.log;

import java.io.IOException;

/** A hook that a group's log writer thread runs just before Ratis syncs the log. May block. */
@FunctionalInterface
public interface LogDisk {
  LogDisk SYSTEM = () -> {};

  /**
   * Blocks until the sync may begin.
   *
   * @throws IOException to fail the sync, which stops the replica
   */
  void beforeSync() throws IOException;
}
