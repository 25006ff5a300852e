package io.capstan.sim;

import io.capstan.v1.Level;
import io.capstan.v1.Quorum;
import java.util.Set;

/** One action in a plan. */
sealed interface Step {
  /** Returns the time of the step, relative to the start of the run. */
  long atMillis();

  /**
   * A client write. Each client executes its steps sequentially.
   *
   * @param ttlMillis the TTL, or 0 for no expiry
   */
  record Write(long atMillis, int client, int key, boolean deletes, long ttlMillis, Quorum quorum)
      implements Step {}

  record Read(long atMillis, int client, int key, Level level, Quorum quorum) implements Step {}

  /**
   * An operation on a CRDT, whose type follows from its key.
   *
   * @param choice a random number that selects the element, the TTL or the request id
   */
  record Crdt(
      long atMillis, int client, int key, Action action, Level level, Quorum quorum, int choice)
      implements Step {
    enum Action {
      READ,
      ADD,
      REMOVE
    }
  }

  /** A jump of a client's clock to its usual time plus an offset. */
  record SetClientClock(long atMillis, int client, long errorMillis) implements Step {}

  /** A write in another session of the same client, whose token has a stamp from the future. */
  record FutureCookie(long atMillis, int client) implements Step {}

  /** A network partition between these nodes and all others. */
  record Cut(long atMillis, Set<String> nodes) implements Step {}

  /** The end of a network partition. */
  record Heal(long atMillis) implements Step {}

  /** A change of the message loss and duplication rates, per thousand messages. */
  record Disturb(long atMillis, int lost, int twice) implements Step {}

  /** A power failure of a node. */
  record Kill(long atMillis, String node) implements Step {}

  /** A restart of a node, if it is down. */
  record Start(long atMillis, String node) implements Step {}

  /** A clean stop of a running node, followed by a start. */
  record Restart(long atMillis, String node) implements Step {}

  /** The loss of a node's disk, followed by a restart with an empty one. */
  record Wipe(long atMillis, String node) implements Step {}

  /** A jump of a node's clock to the correct time plus an offset, which may be negative. */
  record SetClock(long atMillis, String node, long errorMillis) implements Step {}

  /** A change of a node's clock drift, in milliseconds gained per second (negative if lost). */
  record Drift(long atMillis, String node, int perMille) implements Step {}

  /** The start or end of write failures on a node's disk. */
  record FailDisk(long atMillis, String node, boolean fails) implements Step {}

  /** A change of the sync latency of a node's disk. */
  record SlowDisk(long atMillis, String node, long syncMillis) implements Step {}

  /** An operator's request to move all slices off a node. */
  record Drain(long atMillis, String node) implements Step {}

  /** An operator's request to give a node its share of the slices. */
  record Add(long atMillis, String node) implements Step {}

  /** An operator's request to change the replication factor. */
  record SetReplication(long atMillis, int factor) implements Step {}

  /** An operator's request to change a region's replica count, where 0 retires the region. */
  record SetRegionReplicas(long atMillis, String region, int replicas) implements Step {}

  /** A session's move to a region, as an exported token. */
  record Travel(long atMillis, int client, String region) implements Step {}

  /** Tombstone GC by age alone, which a real cluster must never do. */
  record PurgeByAge(long atMillis) implements Step {}

  /** A session's move to another process, after it has seen more keys than its token can list. */
  record HandOver(long atMillis, int client) implements Step {}
}
