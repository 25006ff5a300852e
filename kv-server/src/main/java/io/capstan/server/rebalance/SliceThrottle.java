package io.capstan.server.rebalance;

import io.capstan.runtime.Ticker;
import io.capstan.server.metrics.WorkerLagProbe;
import io.capstan.server.replication.quorum.antientropy.SliceComparison;
import java.time.Duration;

/**
 * The throttle for merging one slice with one node. It pauses the merge while client requests are
 * queuing. Confined to the merging thread, which it blocks.
 */
final class SliceThrottle implements SliceComparison.Pace {
  private static final Duration AFTER_PAGE_MAX = Duration.ofSeconds(2);
  private static final Duration AFTER_SLICE_MAX = Duration.ofMillis(500);

  /**
   * Time after which the merge stops pausing between pages, so that a large slice arrives even on a
   * node that is always busy.
   */
  private static final long PATIENT_NANOS = Duration.ofSeconds(30).toNanos();

  private final WorkerLagProbe strain;
  private final Ticker ticker;
  private final long begunNanos;
  private long resumedNanos;

  SliceThrottle(WorkerLagProbe strain, Ticker ticker) {
    this.strain = strain;
    this.ticker = ticker;
    this.begunNanos = ticker.nanos();
    this.resumedNanos = begunNanos;
  }

  @Override
  public void afterPage() throws InterruptedException {
    if (ticker.nanos() - begunNanos < PATIENT_NANOS
        && !strain.yieldToRequests(resumedNanos, AFTER_PAGE_MAX)) {
      throw new InterruptedException("the node is shutting down");
    }
    resumedNanos = ticker.nanos();
  }

  /** Pauses in proportion to the work since the last pause. Returns false if interrupted. */
  boolean afterSlice() {
    return strain.yieldToRequests(resumedNanos, AFTER_SLICE_MAX);
  }
}
