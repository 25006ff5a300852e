package io.capstan.server.core.quorum;

import io.capstan.server.core.Row;
import io.capstan.server.core.crdt.CrdtRows;

/**
 * The times from which a row needs the attention of garbage collection (tombstones.md Q4, crdts.md
 * Q10).
 */
public final class GcTimes {
  private GcTimes() {}

  /** Returns the GC horizon above which a row can be removed or its CRDT folded. */
  public static long collectableFromMillis(Row row) {
    return Math.min(LastWriteWins.removableFromMillis(row), CrdtRows.foldableFromMillis(row));
  }

  /** Returns the time at which a value in the row expires, or {@link Long#MAX_VALUE}. */
  public static long expiresMillis(Row row) {
    return row.isCrdt() && row.expiryMillis() != 0 ? row.expiryMillis() : ExpiryMark.dueMillis(row);
  }
}
