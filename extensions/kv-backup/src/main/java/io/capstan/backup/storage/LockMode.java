package io.capstan.backup.storage;

/** The kinds of lock on a backup location. */
public enum LockMode {
  /** The lock that keeps complete backups and their changes from being deleted. */
  READ,

  /**
   * The lock of the one command that adds a backup. It includes {@link #READ}. Its holder may
   * delete unfinished backups and unreferenced files, because no reader uses those.
   */
  ADD,

  /** The exclusive lock, which allows every deletion. Releases 2 to 4 also take it to add. */
  DELETE;

  boolean conflictsWith(LockMode other) {
    return this == DELETE || other == DELETE || (this == ADD && other == ADD);
  }
}
