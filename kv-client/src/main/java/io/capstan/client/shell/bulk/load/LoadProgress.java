package io.capstan.client.shell.bulk.load;

import io.capstan.client.shell.bulk.ProgressMeter.Amount;
import io.capstan.client.shell.bulk.input.Position;

/**
 * The progress of a load. Every record before {@code acknowledged} has been finished.
 *
 * @param acknowledged the start of the first unfinished record
 * @param loaded the number of acknowledged rows before that position
 * @param superseded the number of loaded rows that were discarded in favor of later writes
 * @param rejected the number of rejected records before that position
 */
record LoadProgress(Position acknowledged, long loaded, long superseded, long rejected) {
  /** The outcome of one record. The journal stores these by their order. */
  enum Fate {
    KEPT,
    SUPERSEDED,
    REJECTED,
    /** Written after its expiry time, which removes any earlier value of the key. */
    EXPIRED,
    SKIPPED;

    boolean isLoaded() {
      return this != REJECTED && this != SKIPPED;
    }
  }

  static LoadProgress beginningAt(Position first) {
    return new LoadProgress(first, 0, 0, 0);
  }

  Amount amount() {
    return new Amount(loaded, acknowledged.offset());
  }

  LoadProgress after(Position next, Fate fate) {
    return new LoadProgress(
        next,
        loaded + (fate.isLoaded() ? 1 : 0),
        superseded + (fate == Fate.SUPERSEDED ? 1 : 0),
        rejected + (fate == Fate.REJECTED ? 1 : 0));
  }
}
