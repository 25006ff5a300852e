package io.capstan.server.cluster.placement;

import io.capstan.runtime.Ticker;
import io.capstan.server.eventual.antientropy.SliceComparison;
import io.capstan.server.scheduling.WorkerLagProbe;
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
  private static final long YIELD_PERIOD_NANOS = Duration.ofSeconds(30).toNanos();

  private final WorkerLagProbe lagProbe;
  private final Ticker ticker;
  private final long startNanos;
  private long resumedNanos;

  SliceThrottle(WorkerLagProbe lagProbe, Ticker ticker) {
    this.lagProbe = lagProbe;
    this.ticker = ticker;
    this.startNanos = ticker.nanos();
    this.resumedNanos = startNanos;
  }

  @Override
  public void afterPage() throws InterruptedException {
    if (ticker.nanos() - startNanos < YIELD_PERIOD_NANOS
        && !lagProbe.yieldToRequests(resumedNanos, AFTER_PAGE_MAX)) {
      throw new InterruptedException("the node is shutting down");
    }
    resumedNanos = ticker.nanos();
  }

  /** Pauses in proportion to the work since the last pause. Returns false if interrupted. */
  boolean afterSlice() {
    return lagProbe.yieldToRequests(resumedNanos, AFTER_SLICE_MAX);
  }
}
