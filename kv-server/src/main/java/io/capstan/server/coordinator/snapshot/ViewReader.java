package io.capstan.server.coordinator.snapshot;

import io.capstan.log.v1.SnapshotCommand;
import io.capstan.log.v1.SnapshotReply;
import java.util.concurrent.CompletionStage;

/** The views of one snapshot. */
@FunctionalInterface
interface ViewReader {
  /**
   * Sends a command to a shard's view. The stage fails unless the reply is valid at the snapshot.
   */
  CompletionStage<SnapshotReply> send(int shard, SnapshotCommand.Builder command);

  /** Returns true if a command needs no message, so that another one costs little. */
  default boolean isLocal() {
    return false;
  }
}
