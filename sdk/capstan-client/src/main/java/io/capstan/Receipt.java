package io.capstan;

import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * What was really guaranteed, and by whom, for one answer.
 *
 * @param level that was kept to
 * @param servedBy id of the node that answered
 * @param byLeader whether it led the shard
 * @param replicas ids of the nodes that the promise rests on
 * @param staleness the answer is no older than this; empty: no bound is known
 * @param attempts 1: the first was answered
 * @param elapsed from the call to its answer, all attempts and waits among them
 */
public record Receipt(
    String level,
    String servedBy,
    boolean byLeader,
    List<String> replicas,
    Optional<Duration> staleness,
    int attempts,
    Duration elapsed) {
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
        receipt.elapsed());
  }
}
