package io.capstan.server.coordinator.eventual;

import io.capstan.server.core.Row;
import io.capstan.server.core.quorum.LastWriteWins;
import io.capstan.server.core.quorum.QuorumRule;
import io.capstan.server.eventual.quorum.ReplicaKey;
import io.capstan.server.eventual.quorum.SliceQuorums;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * The writes that settle a row which a read has found. While a slice moves, other coordinators may
 * read from either replica set, so the row must be settled in both (repair.md Q6).
 *
 * @param unmet the quorums that may still lack the row
 */
public record WriteBack(EventualContext context, ReplicaKey key, Row row, List<QuorumRule> unmet) {
  /**
   * Returns the writes that a row needs. The second set needs no row from before the GC cutoff: all
   * old replicas have it, and a new one receives it before it serves reads.
   *
   * @param settled the quorum that settles a row in each replica set, the read set first
   * @param holders the replicas that are known to have the row or a later one
   */
  public static WriteBack of(
      EventualContext context,
      ReplicaKey key,
      Row row,
      List<QuorumRule> settled,
      Set<String> holders) {
    boolean isOld = LastWriteWins.stamp(row).time().millis() < context.gcHorizonMillis(key.slice());
    List<QuorumRule> unmet = new ArrayList<>(isOld ? settled.subList(0, 1) : settled);
    unmet.removeIf(rule -> rule.isMetBy(holders::contains));
    return new WriteBack(context, key, row, unmet);
  }

  /** Sends the row to the replicas that count, and returns whether it is now settled. */
  public CompletionStage<Boolean> run(SliceQuorums quorum) {
    CompletionStage<Boolean> all = CompletableFuture.completedFuture(true);
    for (QuorumRule rule : unmet) {
      all =
          all.thenCombine(
              context
                  .observed(quorum)
                  .write(key, row, rule.countingOnly(), context.request().deadlineNanos())
                  .handle((stored, failure) -> failure == null),
              Boolean::logicalAnd);
    }
    return all;
  }
}
