package io.capstan.server.log;

/** The position of an entry in a Raft log. Indexes start at 0. */
public record LogPosition(long term, long index) {
  /** The position before the first entry. */
  public static final LogPosition NOTHING = new LogPosition(0, -1);
}
