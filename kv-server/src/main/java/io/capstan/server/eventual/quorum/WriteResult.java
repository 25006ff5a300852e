package io.capstan.server.eventual.quorum;

import java.util.HashSet;
import java.util.Set;

/**
 * The result of a successful quorum write.
 *
 * @param stored the replicas that had stored the row when the write completed
 * @param hinted the replicas for which a hint had been created by then
 * @param superseded whether a replica already had a newer row
 * @param existed whether any replica had a live value
 */
public record WriteResult(
    Set<String> stored, Set<String> hinted, boolean superseded, boolean existed) {
  /** Combines this result with that of the same write on another replica set. */
  public WriteResult plus(WriteResult other) {
    return new WriteResult(
        union(stored, other.stored),
        union(hinted, other.hinted),
        superseded || other.superseded,
        existed || other.existed);
  }

  private static Set<String> union(Set<String> some, Set<String> others) {
    Set<String> all = new HashSet<>(some);
    all.addAll(others);
    return all;
  }
}
