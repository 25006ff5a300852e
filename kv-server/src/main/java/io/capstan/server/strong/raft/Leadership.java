package io.capstan.server.strong.raft;

import java.util.Set;

/**
 * A point-in-time view of a leader's state.
 *
 * @param committed the commit index, read after an entry of this term had committed
 * @param current the peer ids of the voters
 * @param previous the peer ids of the old voters during a membership change; otherwise empty
 * @param votersIndex the index of the entry that configured these voters
 */
public record Leadership(
    long term, long committed, Set<String> current, Set<String> previous, long votersIndex) {
  public Leadership {
    current = Set.copyOf(current);
    previous = Set.copyOf(previous);
  }

  /** Returns true if two peers are a majority of voters that are not changing (reads.md R31). */
  public boolean isStableMajority(String leader, String follower) {
    return previous.isEmpty()
        && votersIndex <= committed
        && current.size() <= 3
        && !leader.equals(follower)
        && current.contains(leader)
        && current.contains(follower);
  }
}
