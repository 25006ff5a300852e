package io.capstan.server.replication;

/**
 * The position of an entry in a Raft log.
 *
 * @param term the entry's Raft term
 * @param index the entry's zero-based index; -1 for {@link #NOTHING}
 */
public record LogPosition(long term, long index) {
  /** The position before the first entry. */
  public static final LogPosition NOTHING = new LogPosition(0, -1);
}
