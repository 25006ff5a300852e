package io.capstan.server.strong.log;

import java.time.Duration;
import java.util.concurrent.CompletionStage;

/** A replicated log to which entries are submitted. */
public interface EntryLog {
  /**
   * Replicates and applies one entry. Entries are appended in the order of the calls. May block on
   * a leader; a follower refuses without blocking.
   *
   * @return the applier's result on this node, the leader; fails with a {@code CapstanException},
   *     which is definite only if the entry was never appended
   */
  CompletionStage<Object> submit(byte[] entry);

  /** Runs a task and returns true if its calls of {@link #submit} cannot block. Never blocks. */
  default boolean tryWithoutBlocking(Runnable submission) {
    return false;
  }

  /** Returns how long this replica has been serving as the leader. Undefined on a follower. */
  Duration leaderAge();

  /**
   * Returns the network's round trip to a majority, excluding delays caused by load, or 0 if it is
   * unknown. Never blocks.
   */
  default long roundTripNanos() {
    return 0;
  }
}
