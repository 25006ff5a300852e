package io.capstan;

/** The number of replicas that a request in an EVENTUAL keyspace waits for. */
public enum Quorum {
  /**
   * One replica. This gives the lowest latency and the highest availability, but a read may miss an
   * acknowledged write.
   */
  ONE(io.capstan.client.Quorum.ONE),
  /** More than half of the replicas. A majority read overlaps every majority write. */
  MAJORITY(io.capstan.client.Quorum.MAJORITY),
  /** Every replica. The request fails if any replica is unavailable. */
  ALL(io.capstan.client.Quorum.ALL);

  private final io.capstan.client.Quorum quorum;

  Quorum(io.capstan.client.Quorum quorum) {
    this.quorum = quorum;
  }

  io.capstan.client.Quorum raw() {
    return quorum;
  }
}
