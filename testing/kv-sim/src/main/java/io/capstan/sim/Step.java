package io.capstan.sim;

import io.capstan.v1.Level;
import io.capstan.v1.Quorum;
import java.util.Set;

/** One thing that a plan has happen. */
sealed interface Step {
  /** When, from the start of the run. */
  long atMillis();

  /**
   * A client writes; its steps take turns.
   *
   * @param ttlMillis 0: the row does not expire
   */
  record Write(long atMillis, int client, int key, boolean deletes, long ttlMillis, Quorum quorum)
      implements Step {}

  /** A client reads. */
  record Read(long atMillis, int client, int key, Level level, Quorum quorum) implements Step {}

  /** The network is cut between these nodes and the others. */
  record Cut(long atMillis, Set<String> nodes) implements Step {}

  /** The network is whole again. */
  record Heal(long atMillis) implements Step {}

  /** Messages get lost, and arrive twice; of a thousand. */
  record Disturb(long atMillis, int lost, int twice) implements Step {}

  /** The power of a node fails. */
  record Kill(long atMillis, String node) implements Step {}

  /** A node starts again, if it is down. */
  record Start(long atMillis, String node) implements Step {}

  /** A node loses its disk, and starts on an empty one. */
  record Wipe(long atMillis, String node) implements Step {}

  /** A node's clock jumps to a time that is so far ahead of the right one; negative: behind. */
  record SetClock(long atMillis, String node, long errorMillis) implements Step {}

  /** A node's clock gains so many milliseconds a second from now on; negative: loses. */
  record Drift(long atMillis, String node, int perMille) implements Step {}

  /** A node's disk takes nothing, or works again. */
  record FailDisk(long atMillis, String node, boolean fails) implements Step {}

  /** A node's disk takes so long for a sync from now on. */
  record SlowDisk(long atMillis, String node, long syncMillis) implements Step {}

  /** An operator has a node give its slices away. */
  record Drain(long atMillis, String node) implements Step {}

  /** An operator has a node take its share of the slices. */
  record Add(long atMillis, String node) implements Step {}

  /** Deleted rows go because they are old, as a cluster must never decide. */
  record PurgeByAge(long atMillis) implements Step {}

  /** A session goes on in another process, after it has seen more keys than its token lists. */
  record HandOver(long atMillis, int client) implements Step {}
}
