package io.capstan.server.eventual.quorum;

import io.capstan.server.core.quorum.LastWriteWins.Fate;

/**
 * The result of storing a row on one replica.
 *
 * @param fate the merge outcome of the incoming row
 * @param hadValue whether a live row existed at the time of the incoming stamp; false for a removal
 */
public record Stored(Fate fate, boolean hadValue) {
  /** Returns true if the replica kept a newer row instead. */
  public boolean superseded() {
    return fate == Fate.SUPERSEDED;
  }
}
