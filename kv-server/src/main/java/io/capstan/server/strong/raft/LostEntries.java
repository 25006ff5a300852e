package io.capstan.server.strong.raft;

import io.capstan.server.strong.raft.storage.LossMarker;
import java.io.IOException;
import java.util.OptionalLong;
import org.apache.ratis.server.protocol.TermIndex;
import org.jspecify.annotations.Nullable;

/**
 * The voting restriction of a replica whose log may lack entries that it has acknowledged
 * (raft-log.md R5). The replica does not campaign, and votes as if its log ended at a <i>bound</i>
 * that covers those entries. It does not vote at all until it knows a bound. Thread-safe.
 */
public final class LostEntries {
  private final LossMarker marker;
  private final long syncedIndex;
  private volatile boolean suspected;
  private volatile @Nullable TermIndex bound;

  LostEntries(LossMarker marker) throws IOException {
    OptionalLong recorded = marker.read();
    this.marker = marker;
    this.syncedIndex = recorded.orElse(-1);
    this.suspected = recorded.isPresent();
  }

  public boolean areSuspected() {
    return suspected;
  }

  /** Returns the last index that the log is known to have had. */
  public long syncedIndex() {
    return syncedIndex;
  }

  /** Returns true if a log with this last entry has every committed entry that was lost here. */
  public boolean areCoveredBy(TermIndex last) {
    TermIndex known = bound;
    return !suspected || (known != null && last.compareTo(known) >= 0);
  }

  /** Adds a bound. Each one is sufficient, so the lowest is kept. */
  public synchronized void boundBy(TermIndex last) {
    TermIndex known = bound;
    if (known == null || last.compareTo(known) < 0) {
      bound = last;
    }
  }

  /** Lifts the restriction, once the durable log covers the lost entries. */
  public void regained() throws IOException {
    marker.delete();
    suspected = false;
  }
}
