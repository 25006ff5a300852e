package io.capstan.server.eventual.replica;

import io.capstan.server.core.quorum.LastWriteWins.Fate;
import io.capstan.server.eventual.quorum.Stored;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A counter and warning for different rows with the same stamp, which only a faulty writer produces
 * (quorums.md Q1). Thread-safe.
 */
final class StampConflicts {
  private static final Logger LOG = LoggerFactory.getLogger(StampConflicts.class);

  private final AtomicLong count = new AtomicLong();

  /** Counts the conflicts in a written batch, logging whenever the total reaches a power of two. */
  void note(List<Stored> batch) {
    for (Stored stored : batch) {
      if (stored.fate() == Fate.CONFLICT) {
        long seen = count.incrementAndGet();
        if (Long.bitCount(seen) == 1) {
          LOG.warn(
              "STAMP_CONFLICT: a client has used one stamp for different values of a key ({} times"
                  + " so far). The larger value is kept. Each write needs a stamp of its own",
              seen);
        }
      }
    }
  }

  long count() {
    return count.get();
  }
}
