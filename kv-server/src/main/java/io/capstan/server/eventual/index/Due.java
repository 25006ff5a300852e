package io.capstan.server.eventual.index;

import io.capstan.server.core.Row;
import io.capstan.server.core.quorum.GcTimes;
import org.jspecify.annotations.Nullable;

/** The two sections of a slice's due index, each of which is ordered by time. */
public enum Due {
  /**
   * Tombstones and foldable CRDTs, by the GC horizon that they await. A row that expires no later
   * than that is listed only as {@link #EXPIRING}, which saves each put with a TTL an entry.
   */
  COLLECTABLE(0),
  /** Rows with a value that expires, by its expiry. */
  EXPIRING(1);

  static final long NEVER = Long.MAX_VALUE;

  private final byte number;

  Due(int number) {
    this.number = (byte) number;
  }

  byte number() {
    return number;
  }

  /** Returns the time under which this section lists a row, or {@link #NEVER}. */
  long millis(@Nullable Row row) {
    if (row == null) {
      return NEVER;
    }
    long expires = GcTimes.expiresMillis(row);
    if (this == EXPIRING) {
      return expires;
    }
    long collectable = GcTimes.collectableFromMillis(row);
    return collectable < expires ? collectable : NEVER;
  }
}
