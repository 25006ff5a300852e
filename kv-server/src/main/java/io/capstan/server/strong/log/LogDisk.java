package io.capstan.server.strong.log;

import java.io.IOException;
import java.nio.channels.FileChannel;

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

  /** Syncs the open segment. */
  default void sync(FileChannel segment, boolean metadata) throws IOException {
    segment.force(metadata);
  }
}
