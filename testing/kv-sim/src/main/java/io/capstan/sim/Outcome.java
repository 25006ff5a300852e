package io.capstan.sim;

import io.capstan.v1.Level;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * The result of one run.
 *
 * @param violation the violated guarantee, or empty if all guarantees held
 * @param events the number of events executed
 * @param simulated the simulated duration
 * @param reads the number of successful reads by level; a run without reads has checked nothing
 * @param cells the mechanisms that were exercised under each fault
 * @param purged the number of tombstones removed from disks
 */
record Outcome(
    long seed,
    Optional<String> violation,
    long events,
    Duration simulated,
    Map<Level, Long> reads,
    Set<Coverage.Cell> cells,
    long purged) {}
