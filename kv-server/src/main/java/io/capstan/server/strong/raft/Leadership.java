package io.capstan.server.strong.raft;

import java.util.Set;

/**
 * A point-in-time view of a leader's state.
 *
 * @param committed the commit index, read after an entry of this term had committed
 * @param current the peer ids of the voters
 * @param previous the peer ids of the old voters during a membership change; otherwise empty
 */
public record Leadership(long term, long committed, Set<String> current, Set<String> previous) {
  public Leadership {
    current = Set.copyOf(current);
    previous = Set.copyOf(previous);
  }
}
