package io.capstan.server.eventual.replica;

import io.capstan.runtime.Ticker;
import io.capstan.server.eventual.merkle.RowSummary;
import io.capstan.server.eventual.replica.MergedBatch.Task;
import io.capstan.server.storage.RowStore;
import io.capstan.server.storage.StoreException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The lookup of the rows that a batch is about to replace, each of them once. The writing thread
 * reads them itself while they come from memory. If they come from the disk, which serves many
 * concurrent reads almost as fast as one, other threads take a share. Thread-safe.
 */
final class ReadAhead {
  /** The most threads that assist one batch. */
  static final int THREADS = 8;

  /**
   * The latency above which a read counts as slow. The page cache responds several times faster.
   */
  private static final long SLOW_NANOS = 60_000;

  /** On a busy machine a few reads are slow because of preemption, and more threads add to it. */
  private static final int SLOW_READS_MIN = 4;

  private static final int READS_PER_SLOW_READ_MAX = 8;

  private final RowStore store;
  private final Function<Task, @Nullable RowSummary> stamps;
  private final Ticker ticker;
  private final Executor readers;

  /**
   * The stored rows of the first tasks of a pass.
   *
   * @param tasks the number of tasks that were covered before the batch was full
   * @param values the value of each key, or empty if it has no row. Unreadable keys are omitted
   * @param summaries the rows that were found in the stamp table instead
   */
  record Fetched(
      int tasks, Map<DiskKey, Optional<byte[]>> values, Map<DiskKey, RowSummary> summaries) {}

  ReadAhead(
      RowStore store,
      Function<Task, @Nullable RowSummary> stamps,
      Ticker ticker,
      Executor readers) {
    this.store = store;
    this.stamps = stamps;
    this.ticker = ticker;
    this.readers = readers;
  }

  /** Reads the rows of as many tasks as fill a batch. No other thread may write those rows. */
  Fetched fetch(List<Task> tasks) {
    Lookups lookups = new Lookups(tasks);
    if (readUntilSlow(lookups)) {
      readInParallel(lookups);
    }
    return new Fetched(tasks.size() - lookups.remaining(), lookups.values, lookups.summaries);
  }

  /** Returns true if reads are slow, or false if none is left. */
  private boolean readUntilSlow(Lookups lookups) {
    int slow = 0;
    long startNanos = ticker.nanos();
    for (int reads = 1; lookups.readNext(); reads++) {
      long endNanos = ticker.nanos();
      slow += endNanos - startNanos > SLOW_NANOS ? 1 : 0;
      if (slow >= SLOW_READS_MIN && slow * READS_PER_SLOW_READ_MAX >= reads) {
        return true;
      }
      startNanos = endNanos;
    }
    return false;
  }

  /** Waits only for readers that have started, so a busy or stopped pool delays nothing. */
  private void readInParallel(Lookups lookups) {
    int threads = Math.min(THREADS, lookups.remaining() / 2);
    Semaphore idle = new Semaphore(threads);
    try {
      for (int i = 0; i < threads; i++) {
        readers.execute(() -> assist(lookups, idle));
      }
    } catch (RejectedExecutionException stopping) {
      // The readers shut down before the writer.
    }
    lookups.readRest();
    idle.acquireUninterruptibly(threads);
  }

  private static void assist(Lookups lookups, Semaphore idle) {
    if (idle.tryAcquire()) {
      try {
        lookups.readRest();
      } finally {
        idle.release();
      }
    }
  }

  /** A cursor over the tasks, which the reading threads share. */
  private final class Lookups {
    private final List<Task> tasks;
    private final Set<DiskKey> claimed;
    private final Map<DiskKey, Optional<byte[]>> values;
    private final Map<DiskKey, RowSummary> summaries = new ConcurrentHashMap<>();
    private final AtomicInteger next = new AtomicInteger();
    private final AtomicLong bytes = new AtomicLong();

    Lookups(List<Task> tasks) {
      this.tasks = tasks;
      this.claimed = ConcurrentHashMap.newKeySet(tasks.size());
      this.values = new ConcurrentHashMap<>(tasks.size());
    }

    int remaining() {
      return Math.max(0, tasks.size() - next.get());
    }

    void readRest() {
      while (readNext()) {
        // Each iteration reads one row.
      }
    }

    boolean readNext() {
      int position =
          bytes.get() < MergedBatch.HELD_BYTES_MAX ? next.getAndIncrement() : tasks.size();
      if (position >= tasks.size()) {
        return false;
      }
      Task task = tasks.get(position);
      bytes.addAndGet(task.payloadBytes() + read(task));
      return true;
    }

    /** Reads a row unless an earlier task has the same key, and returns the bytes read. */
    private long read(Task task) {
      byte[] key = task.key();
      DiskKey wrapped = task.id();
      if (!claimed.add(wrapped)) {
        return 0;
      }
      try {
        RowSummary summary = stamps.apply(task);
        if (summary != null) {
          summaries.put(wrapped, summary);
          return 0;
        }
        byte[] value = store.get(key);
        values.put(wrapped, Optional.ofNullable(value));
        return value == null ? 0 : value.length;
      } catch (StoreException | IllegalStateException e) {
        return 0; // the merge repeats the read, and reports the failure
      }
    }
  }
}
