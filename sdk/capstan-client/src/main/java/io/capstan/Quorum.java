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
  ALL(io.capstan.client.Quorum.ALL),
  /**
   * More than half of the replicas in the client's {@linkplain Capstan.Builder#region region}. Such
   * a read overlaps the region's own majority writes, and needs no other region. Refused unless the
   * cluster has replica counts by region.
   */
  LOCAL_MAJORITY(io.capstan.client.Quorum.LOCAL_MAJORITY),
  /**
   * More than half of the replicas in every region. This overlaps every kind of majority, but fails
   * if any region is unavailable. Refused unless the cluster has replica counts by region.
   */
  EACH_MAJORITY(io.capstan.client.Quorum.EACH_MAJORITY);

  private final io.capstan.client.Quorum quorum;

  Quorum(io.capstan.client.Quorum quorum) {
    this.quorum = quorum;
  }

  io.capstan.client.Quorum raw() {
    return quorum;
  }
}
