package io.capstan.server.strong.log;

/** A listener for metrics and readiness. Called from multiple threads; must not block. */
public interface ReplicaEvents {
  ReplicaEvents NONE = new ReplicaEvents() {};

  /** Called when a replica learns its leader, becomes ready to lead, or first hears from a peer. */
  default void availabilityChanged() {}

  /** Called when a replica learns that it needs a snapshot. */
  default void snapshotNeeded() {}

  default void entrySubmitted(int commands, int bytes) {}

  /** Called when a majority confirms leadership for a round of reads. */
  default void readsConfirmed(int reads) {}

  /** Called when no majority confirms leadership for a round of reads in time. */
  default void readsNotConfirmed(int reads) {}

  /** Called with the duration of each sync of a Raft log. */
  default void logSynced(long nanos) {}
}
