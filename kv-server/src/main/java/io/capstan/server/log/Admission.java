package io.capstan.server.log;

/** Whether a follower may append an entry that refers to files outside the log (decision 035). */
public enum Admission {
  READY,
  /** A file is being fetched, so the leader must send the entry again. */
  FETCHING,
  /** The leader no longer has a file. */
  NEEDS_SNAPSHOT
}
