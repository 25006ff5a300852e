package io.capstan.sim;

import io.capstan.v1.Level;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * What came of one seed.
 *
 * @param violation what was promised and not held; empty: all was
 * @param events how much happened
 * @param simulated how long it took, for the cluster
 * @param reads how many were answered, by level: without any, nothing was checked
 * @param cells what the server did about faults
 * @param purged how many deleted rows were removed from disks
 */
record Outcome(
    long seed,
    Optional<String> violation,
    long events,
    Duration simulated,
    Map<Level, Long> reads,
    Set<Coverage.Cell> cells,
    long purged) {}
