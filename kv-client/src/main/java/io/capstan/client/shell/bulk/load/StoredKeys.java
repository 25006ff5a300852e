package io.capstan.client.shell.bulk.load;

import io.capstan.client.shell.bulk.input.TemporaryFile;
import io.capstan.client.shell.bulk.load.LoadProgress.Fate;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.BooleanSupplier;

/**
 * An external hash aggregation that counts the keys whose last write was kept.
 *
 * @param keysMax the number of keys in memory above which outcomes are partitioned into temporary
 *     files
 * @param stop whether to give up instead of partitioning, which may take long
 */
record StoredKeys(int keysMax, BooleanSupplier stop) {
  private static final int PARTITION_BITS = 5;
  private static final int PARTITIONS = 1 << PARTITION_BITS;

  long count(OutcomeFile outcomes) throws IOException {
    return count(outcomes, 0);
  }

  private long count(OutcomeFile outcomes, int shift) throws IOException {
    long count = inMemory(outcomes.read());
    return count >= 0 ? count : partitioned(outcomes.read(), shift);
  }

  /** Returns -1 if there are too many keys. */
  private long inMemory(OutcomeFile.Cursor outcomes) throws IOException {
    Set<Outcome.KeyHash> stored = new HashSet<>();
    for (Outcome next = outcomes.next(); next != null; next = outcomes.next()) {
      if (next.fate() == Fate.KEPT) {
        stored.add(next.key());
      } else if (next.fate().isLoaded()) {
        stored.remove(next.key());
      }
      if (stored.size() > keysMax) {
        return -1;
      }
    }
    return stored.size();
  }

  private long partitioned(OutcomeFile.Cursor outcomes, int shift) throws IOException {
    List<OutcomeFile> partitions = new ArrayList<>();
    try {
      while (partitions.size() < PARTITIONS) {
        partitions.add(new OutcomeFile(TemporaryFile.open()));
      }
      distribute(outcomes, shift, partitions);
      long count = 0;
      for (OutcomeFile partition : partitions) {
        count += count(partition, shift + PARTITION_BITS);
      }
      return count;
    } finally {
      for (OutcomeFile partition : partitions) {
        partition.close();
      }
    }
  }

  private void distribute(OutcomeFile.Cursor outcomes, int shift, List<OutcomeFile> partitions)
      throws IOException {
    for (Outcome next = outcomes.next(); next != null; next = outcomes.next()) {
      if (stop.getAsBoolean()) {
        throw new IOException("the load was stopped");
      }
      partitions.get((int) (next.key().high() >>> shift) & (PARTITIONS - 1)).append(next);
    }
  }
}
