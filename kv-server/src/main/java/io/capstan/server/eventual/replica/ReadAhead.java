package io.capstan.server.eventual.replica;

import io.capstan.runtime.Ticker;
import io.capstan.server.eventual.replica.MergedBatch.Task;
import io.capstan.server.storage.RowStore;
import io.capstan.server.storage.StoreException;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;

/**
 * A parallel prefetcher for the uncached rows that a batch is about to replace. A disk serves many
 * concurrent reads almost as fast as one, and the writer's sequential reads then hit the cache.
 * Confined to the writer's thread.
 */
final class ReadAhead {
  /** The number of prefetch threads. */
  static final int THREADS = 8;

  private static final int PROBES = 2;
  private static final int ROWS_MIN = 8;

  /** The most that one thread prefetches, because more would leave the cache before its use. */
  private static final long BYTES_MAX = 2 << 20;

  /**
   * The latency above which a read counts as a cache miss. A hit takes a few microseconds, or a few
   * dozen on a busy machine.
   */
  private static final long COLD_NANOS = 60_000;

  private final RowStore store;
  private final Ticker ticker;
  private final Executor readers;

  ReadAhead(RowStore store, Ticker ticker, Executor readers) {
    this.store = store;
    this.ticker = ticker;
    this.readers = readers;
  }

  /** Times the first few reads, and prefetches the remaining rows if they were slow. */
  void begin(List<Task> batch) {
    if (batch.size() < ROWS_MIN) {
      return;
    }
    long startNanos = ticker.nanos();
    for (int i = 0; i < PROBES; i++) {
      read(batch.get(i));
    }
    if (ticker.nanos() - startNanos < PROBES * COLD_NANOS) {
      return;
    }
    try {
      for (int thread = 0; thread < THREADS; thread++) {
        int first = PROBES + thread;
        readers.execute(() -> readFrom(first, batch));
      }
    } catch (RejectedExecutionException stopping) {
      // The readers shut down before the writer, which then reads the rows itself.
    }
  }

  private void readFrom(int first, List<Task> batch) {
    long bytes = 0;
    for (int i = first; i < batch.size() && bytes < BYTES_MAX; i += THREADS) {
      bytes += read(batch.get(i));
    }
  }

  /** Reads a row and returns its size. */
  private int read(Task task) {
    try {
      byte[] value = store.get(task.key());
      return value == null ? 0 : value.length;
    } catch (StoreException | IllegalStateException e) {
      // The writer's own read reports the failure, unless the store is closed.
      return 0;
    }
  }
}
