package io.capstan.server.eventual.antientropy;

import io.capstan.server.eventual.quorum.Replica;

/** The view that anti-entropy has of other regions. The defaults describe a single region. */
public interface DistantPeers {
  DistantPeers NONE = new DistantPeers() {};

  /** Returns a peer's region, or an empty string if the peer is near. */
  default String region(String peer) {
    return "";
  }

  /**
   * Returns the rank of this node and a peer among the pairs that repair a slice after an outage,
   * from 0 for the first to 1 for the last. Pairs that start together would send the same rows.
   */
  default double rank(String peer, int slice) {
    return 0;
  }

  /** Returns true while hints deliver the rows that a comparison would send again. */
  default boolean receivesHints(String peer) {
    return false;
  }

  /** Returns a view of this node's replica that also stores rows on its neighbors. */
  default Replica withNeighbors(Replica local) {
    return local;
  }

  /** Returns a view of a distant peer's replica that also stores rows on its neighbors. */
  default Replica withNeighbors(String peer, Replica remote) {
    return remote;
  }
}
