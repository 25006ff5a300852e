package io.capstan.server.replication.quorum;

import io.capstan.runtime.Ticker;
import io.capstan.server.replication.quorum.MergedBatch.Task;
import io.capstan.server.storage.RowStore;
import io.capstan.server.storage.StoreException;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;

/**
 * Has the rows that a batch is about to replace read by several threads, when they are not in
 * memory: a disk serves many reads at once nearly as fast as one. The writer, which needs them one
 * after the other, then finds them in memory.
 *
 * <p>Thread safety: confined to the writer's thread.
 */
final class ReadAhead {
  /** How many threads read. */
  static final int THREADS = 8;

  private static final int PROBES = 2;
  private static final int ROWS_MIN = 8;

  /** From memory a row takes a few microseconds, and some dozen on a busy machine. */
  private static final long COLD_NANOS = 60_000;

  private final RowStore store;
  private final Ticker ticker;
  private final Executor readers;

  ReadAhead(RowStore store, Ticker ticker, Executor readers) {
    this.store = store;
    this.ticker = ticker;
    this.readers = readers;
  }

  /** Reads the first rows to see how long that takes; has the others read if it is long. */
  void begin(List<Task> batch) {
    if (batch.size() < ROWS_MIN) {
      return;
    }
    long begun = ticker.nanos();
    for (int i = 0; i < PROBES; i++) {
      read(batch.get(i));
    }
    if (ticker.nanos() - begun < PROBES * COLD_NANOS) {
      return;
    }
    try {
      for (int thread = 0; thread < THREADS; thread++) {
        int first = PROBES + thread;
        readers.execute(() -> readFrom(first, batch));
      }
    } catch (RejectedExecutionException stopping) {
      // The writer, which ends after its readers, reads the last rows itself.
    }
  }

  private void readFrom(int first, List<Task> batch) {
    for (int i = first; i < batch.size(); i += THREADS) {
      read(batch.get(i));
    }
  }

  private void read(Task task) {
    try {
      var unused = store.get(task.key());
    } catch (StoreException | IllegalStateException e) {
      // The writer finds that out by itself, unless the store is closed.
    }
  }
}
