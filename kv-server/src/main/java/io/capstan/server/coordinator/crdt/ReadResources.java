package io.capstan.server.coordinator.crdt;

import io.capstan.runtime.Ticker;
import io.capstan.server.coordinator.eventual.RowBudget;
import io.capstan.server.eventual.quorum.InFlightRuns;
import io.capstan.server.scheduling.KeyspaceScheduler;

/** The memory, threads and timers that a coordinator's EVENTUAL reads share. */
public record ReadResources(
    RowBudget budget, KeyspaceScheduler workers, InFlightRuns timers, Ticker ticker) {}
