package io.capstan.server.strong.raft;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import org.jspecify.annotations.Nullable;

/**
 * A cap on the durable log index while truncations are pending (raft-log.md R5).
 *
 * <p>Ratis 3.3.0 lowers its flush index only when its log thread performs the truncation. With a
 * stalled disk, that can be long after new entries were accepted at the same indexes, and until
 * then the flush index still covers the old entries. Thread-safe.
 */
final class Truncations {
  // In request order. Guarded by this.
  private final List<Truncation> pending = new ArrayList<>();

  /**
   * A future that the log thread reads after truncating the files, just before it lowers the flush
   * index.
   */
  private static final class Truncation extends CompletableFuture<@Nullable Void> {
    private final long index;
    private volatile boolean executed;

    Truncation(long index) {
      this.index = index;
      complete(null);
    }

    @Override
    public @Nullable Void get() throws InterruptedException, ExecutionException {
      executed = true;
      return super.get();
    }
  }

  /**
   * Registers a truncation of all entries from the given index.
   *
   * @return the future that the log thread waits for when it performs the truncation
   */
  synchronized CompletableFuture<@Nullable Void> begin(long index) {
    Truncation truncation = new Truncation(index);
    pending.add(truncation);
    return truncation;
  }

  /**
   * Removes completed truncations, which the flush index now reflects. Called on the log thread.
   */
  synchronized void beforeSync() {
    pending.removeIf(truncation -> truncation.executed);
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
