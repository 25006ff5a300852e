package io.capstan.client;

import io.capstan.runtime.Randoms;
import io.capstan.runtime.Ticker;
import io.capstan.runtime.Timers;
import java.time.InstantSource;

/** The state that one client keeps about its own updates to CRDTs (crdts.md Q10). Thread-safe. */
record CrdtWriter(EntryIds ids, RunningTotals totals) {
  /** The number of CRDTs of each kind that a client remembers. Others get a new writer identity. */
  static final int REMEMBERED_MAX = 65_536;

  CrdtWriter(InstantSource clock, Ticker ticker, Timers timers) {
    this(new EntryIds(), new RunningTotals(clock, ticker, timers));
  }

  /** Returns a random start for a sequence of ids, far from both ends of the range. */
  static long newIdentity() {
    return Randoms.system().nextLong(1L << 40, 1L << 62);
  }
}
