package io.capstan.server.replication;

import java.time.Duration;
import java.util.concurrent.CompletionStage;

/** A replicated log to which entries are submitted. */
public interface EntryLog {
  /**
   * Replicates and applies one entry. May block briefly.
   *
   * @return the applier's result on this node, the leader; fails with a {@code CapstanException},
   *     which is definite only if the entry was never appended
   */
  CompletionStage<Object> submit(byte[] entry);

  /** Returns how long this replica has been serving as the leader. Undefined on a follower. */
  Duration leaderAge();
}
