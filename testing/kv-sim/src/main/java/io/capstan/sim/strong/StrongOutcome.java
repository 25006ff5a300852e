package io.capstan.sim.strong;

import io.capstan.sim.strong.model.Count;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;

/**
 * The result of one run, which depends only on its plan.
 *
 * @param violation the violated guarantee, or empty if all guarantees held
 * @param events the number of events executed
 */
public record StrongOutcome(
    long seed,
    Optional<String> violation,
    long events,
    Duration simulated,
    Map<Count, Long> counts) {}
