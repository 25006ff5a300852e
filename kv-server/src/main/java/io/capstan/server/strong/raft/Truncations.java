package io.capstan.server.strong.raft;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * A cap on the durable log index while truncations are pending (raft-log.md R5).
 *
 * <p>Ratis 3.3.0 lowers its flush index only when its log thread performs the truncation. With a
 * stalled disk, that can be long after new entries were accepted at the same indexes, and until
 * then the flush index still covers the old entries. Thread-safe.
 */
final class Truncations {
  private static final long STOP_CHECK_MILLIS = 100;

  // In request order. Guarded by this.
  private final List<Truncation> pending = new ArrayList<>();

  /** The last index of the latest sync, or of a later truncation. Guarded by this. */
  private long synced = Long.MAX_VALUE;

  /**
   * A future that the log thread reads after truncating the files, just before it lowers the flush
   * index.
   */
  private static final class Truncation extends CompletableFuture<@Nullable Void> {
    private final long index;
    private final Runnable onExecuted;
    private volatile boolean executed;

    Truncation(long index, Runnable onExecuted) {
      this.index = index;
      this.onExecuted = onExecuted;
      complete(null);
    }

    @Override
    public @Nullable Void get() throws InterruptedException, ExecutionException {
      onExecuted.run();
      executed = true;
      return super.get();
    }
  }

  /**
   * Registers a truncation of all entries from the given index.
   *
   * @param onExecuted runs on the log thread once the files are truncated
   * @return the future that the log thread waits for when it performs the truncation
   */
  synchronized CompletableFuture<@Nullable Void> begin(long index, Runnable onExecuted) {
    Truncation truncation = new Truncation(index, onExecuted);
    pending.add(truncation);
    return truncation;
  }

  /**
   * Removes completed truncations, which the flush index now reflects. Called on the log thread.
   */
  synchronized void beforeSync() {
    synced = Math.min(synced, ceiling());
    pending.removeIf(truncation -> truncation.executed);
  }

  /** Records a successful sync. Called on the log thread, before it raises the flush index. */
  synchronized void afterSync(long index) {
    synced = index;
    notifyAll();
  }

  /**
   * Blocks until a committed entry is on disk. Ratis commits up to its uncapped flush index, and
   * rows that are ahead of the log would prevent a restart.
   *
   * @return false if the replica has stopped first
   */
  synchronized boolean awaitDurable(long index, BooleanSupplier stopped) {
    try {
      while (index > Math.min(synced, ceiling())) {
        if (stopped.getAsBoolean()) {
          return false;
        }
        wait(STOP_CHECK_MILLIS);
      }
      return true;
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return false;
    }
  }

  /** Returns the highest index that may be reported as durable; unlimited if none is pending. */
  synchronized long ceiling() {
    long ceiling = Long.MAX_VALUE;
    for (Truncation truncation : pending) {
      ceiling = Math.min(ceiling, truncation.index - 1);
    }
    return ceiling;
  }
}
