package io.capstan.jepsen.store;

/** The disk of one node, into which faults can be injected. Thread-safe. */
public interface NodeDisk {
  enum Condition {
    WELL,
    /** No space is left, and writes fail. */
    FULL,
    /** Every sync takes longer. */
    SLOW,
    /** Writes succeed and syncs fail. */
    FSYNC_FAILS
  }

  /** Sets the disk's condition, which persists across restarts of the node. */
  void set(Condition condition);

  /**
   * Returns true if the disk is still in this condition and a write or sync has encountered it. For
   * {@code WELL}, returns true if the node has noticed that the disk is healthy.
   */
  boolean wasEncountered(Condition condition);
}
