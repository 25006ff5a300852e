package io.capstan.client;

import io.capstan.client.counter.RunningTotals;
import io.capstan.crdt.EntryIds;
import io.capstan.runtime.Ticker;
import io.capstan.runtime.Timers;
import java.time.InstantSource;

/** The state that one client keeps about its own updates to CRDTs (crdts.md Q10). Thread-safe. */
record CrdtWriter(EntryIds ids, RunningTotals totals) {
  CrdtWriter(InstantSource clock, Ticker ticker, Timers timers) {
    this(new EntryIds(), new RunningTotals(clock, ticker, timers));
  }
}
