package io.capstan.server.replication.quorum;

import io.capstan.server.core.quorum.LastWriteWins.Fate;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The alarm for different rows with the same stamp, which only a faulty writer sends (protocols.md
 * Q1).
 *
 * <p>Thread safety: safe for use by several threads.
 */
final class StampConflicts {
  private static final Logger LOG = LoggerFactory.getLogger(StampConflicts.class);

  private final AtomicLong count = new AtomicLong();

  /** Counts those of a batch that was written. The log has the 1st, the 2nd, the 4th and so on. */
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
