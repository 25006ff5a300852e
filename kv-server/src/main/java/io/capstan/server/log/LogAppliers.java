package io.capstan.server.log;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Optional;

/**
 * The state machines of a node's Raft groups, keyed by lineage. Each can be replaced by another
 * replica's snapshot that is staged on disk ({@link #copy}). Called by one thread at a time.
 */
@FunctionalInterface
public interface LogAppliers {
  /** Creates the state machine of a group that is being opened, from its on-disk state. */
  LogApplier open(long lineage);

  /** Returns true if log purging is currently suspended. */
  default boolean keepsLogs() {
    return false;
  }

  /** Returns the last position in the group's staged snapshot, or empty if none is staged. */
  default Optional<LogPosition> copy(long lineage) throws IOException {
    return Optional.empty();
  }

  /** Returns false if a logged entry refers to a file that has been deleted (decision 035). */
  default boolean canReplay(long lineage, ByteBuffer entry) {
    return true;
  }

  /** Replaces the on-disk state with the staged snapshot. Safe to repeat after a crash. */
  default void installSnapshot(long lineage) throws IOException {}

  /** Removes the in-memory and on-disk state of a group that this node has left. */
  default void remove(long lineage) throws IOException {}

  /** Deletes the staged snapshot. */
  default void removeSnapshot(long lineage) throws IOException {}
}
