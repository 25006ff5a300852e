package io.capstan;

import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * A record of how one response was served and which guarantee it met.
 *
 * @param level the consistency level that was provided
 * @param servedBy the id of the node that responded, or {@code near cache}
 * @param byLeader whether that node was the shard's leader
 * @param replicas the ids of the nodes on which the guarantee depends
 * @param staleness an upper bound on the response's staleness, or empty if none is known
 * @param attempts the number of attempts, which is 1 if there was no retry, and 0 if the near cache
 *     answered
 * @param elapsed the time from the call to the response, including retries and backoff
 * @param servedIn the region of the node that responded, if it has one
 * @param regions the sorted regions of {@code replicas}, or none in a cluster without regions
 */
public record Receipt(
    String level,
    String servedBy,
    boolean byLeader,
    List<String> replicas,
    Optional<Duration> staleness,
    int attempts,
    Duration elapsed,
    Optional<String> servedIn,
    List<String> regions) {
  /** Creates a receipt without regions. */
  public Receipt(
      String level,
      String servedBy,
      boolean byLeader,
      List<String> replicas,
      Optional<Duration> staleness,
      int attempts,
      Duration elapsed) {
    this(
        level,
        servedBy,
        byLeader,
        replicas,
        staleness,
        attempts,
        elapsed,
        Optional.empty(),
        List.of());
  }

  /** Returns true if the near cache answered. The staleness bound then counts from the call. */
  public boolean fromCache() {
    return attempts == 0;
  }

  static Receipt of(io.capstan.client.Receipt receipt) {
    io.capstan.v1.Receipt served = receipt.served();
    return new Receipt(
        served.getLevelGiven().name().substring("LEVEL_".length()),
        served.getServedBy(),
        served.getByLeader(),
        List.copyOf(served.getReplicasList()),
        served.hasStalenessBoundMillis()
            ? Optional.of(Duration.ofMillis(served.getStalenessBoundMillis()))
            : Optional.empty(),
        receipt.attempts(),
        receipt.elapsed(),
        Optional.of(served.getServedIn()).filter(region -> !region.isEmpty()),
        List.copyOf(served.getRegionsList()));
  }
}
