package io.capstan.server.log;

import java.nio.ByteBuffer;
import java.util.function.Supplier;

/**
 * The local state machine of one replicated log. Called by one thread at a time.
 *
 * <p>After any exception the replica's state is undefined: the caller must stop the replica and
 * must never skip the entry.
 */
public interface LogApplier {
  /** Returns a name for logs and messages, such as {@code shard 0}. */
  String name();

  /**
   * Restores the state from disk. Must be called before the first {@link #apply}.
   *
   * @return the position of the last fully applied entry, or {@link LogPosition#NOTHING}
   */
  LogPosition restore();

  /**
   * Applies one entry. Its effects and the new position become visible atomically.
   *
   * @param entry the submitted bytes; valid only during the call
   * @return the result for the submitter, if it is waiting on this node
   */
  Object apply(LogPosition position, ByteBuffer entry);

  /**
   * Returns whether a follower has everything that it will need to apply an entry, and otherwise
   * starts fetching that. May be called from any thread.
   *
   * @param leader supplies the id of the node that sent the entry
   */
  default Admission admit(long index, ByteBuffer entry, Supplier<String> leader) {
    return Admission.READY;
  }

  /** Advances past a Raft-internal entry (a configuration, or the first entry of a term). */
  void advance(LogPosition position);

  /**
   * Returns the applied position recorded in the row store, which may trail the last applied entry.
   * Once the store is flushed, the log can be purged up to this position. May be called from any
   * thread.
   */
  LogPosition recorded();

  /**
   * Returns a {@link #recorded} position that the store has flushed, or {@link LogPosition#NOTHING}
   * if none is known. May be called from any thread, and may read the disk.
   */
  default LogPosition flushed() {
    return LogPosition.NOTHING;
  }

  /**
   * Returns true if a caller may be waiting for the next entry's effects, so that the leader should
   * report commits promptly. May be called from any thread, and must not block.
   */
  default boolean isWatched() {
    return true;
  }

  /**
   * Records a clean shutdown for {@link #isComplete}: no entry is applied until the next {@link
   * #restore}.
   */
  default void complete() {}

  /**
   * Returns true if the restored rows are known to include every entry ever applied on this node,
   * and no entry has been applied since. May be called from any thread.
   */
  default boolean isComplete() {
    return false;
  }
}
