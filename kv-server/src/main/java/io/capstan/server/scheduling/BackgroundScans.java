package io.capstan.server.scheduling;

import io.capstan.server.observability.progress.LongOperations;
import io.capstan.server.observability.progress.Progress;
import io.capstan.server.observability.progress.Unit;
import io.capstan.server.storage.IoBudget;
import io.capstan.server.storage.StoreClosedException;
import java.util.concurrent.Executor;

/** The threads, I/O budget and progress reports of scans that read whole replicas. */
public record BackgroundScans(Executor threads, IoBudget budget, LongOperations operations) {
  private static final int STEP_BYTES = 1 << 20;

  /** Returns an instance that neither throttles nor reports. */
  public static BackgroundScans unlimited(Executor threads) {
    return new BackgroundScans(threads, IoBudget.UNLIMITED, new LongOperations(() -> 0));
  }

  /**
   * Lists a digest until the result is closed. {@code kv admin digest} waits while any advances.
   */
  public Scan beginDigest(String subject, long estimatedBytes) {
    return new Scan(budget, operations.begin("digest", subject, Unit.BYTES, estimatedBytes));
  }

  /** One scan, which one thread at a time may use. */
  public static final class Scan implements AutoCloseable {
    private final IoBudget budget;
    private final Progress progress;
    private long unpaidBytes;

    private Scan(IoBudget budget, Progress progress) {
      this.budget = budget;
      this.progress = progress;
    }

    /**
     * Counts bytes that were read, and may block.
     *
     * @throws StoreClosedException if the thread is interrupted
     */
    public void read(long bytes) {
      unpaidBytes += bytes;
      if (unpaidBytes < STEP_BYTES) {
        return;
      }
      progress.advance(unpaidBytes);
      try {
        budget.acquire(unpaidBytes);
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        throw new StoreClosedException("the node is shutting down");
      }
      unpaidBytes = 0;
    }

    @Override
    public void close() {
      progress.close();
    }
  }
}
