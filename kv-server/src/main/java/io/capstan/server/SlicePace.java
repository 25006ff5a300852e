package io.capstan.server;

import io.capstan.runtime.Ticker;
import io.capstan.server.replication.quorum.SliceComparison;
import java.time.Duration;

/**
 * The pauses in the merge of one slice with one node, while requests of clients have to wait.
 *
 * <p>Thread safety: confined to the thread that merges, which it blocks.
 */
final class SlicePace implements SliceComparison.Pace {
  private static final Duration AFTER_PAGE_MAX = Duration.ofSeconds(2);
  private static final Duration AFTER_SLICE_MAX = Duration.ofMillis(500);

  /** After that the copy goes first, so that a large slice arrives on a node that is never calm. */
  private static final long PATIENT_NANOS = Duration.ofSeconds(30).toNanos();

  private final Strain strain;
  private final Ticker ticker;
  private final long begunNanos;
  private long resumedNanos;

  /** For a merge that begins now. */
  SlicePace(Strain strain, Ticker ticker) {
    this.strain = strain;
    this.ticker = ticker;
    this.begunNanos = ticker.nanos();
    this.resumedNanos = begunNanos;
  }

  @Override
  public void afterPage() throws InterruptedException {
    if (ticker.nanos() - begunNanos < PATIENT_NANOS
        && !strain.makeWay(resumedNanos, AFTER_PAGE_MAX)) {
      throw new InterruptedException("the node stops");
    }
    resumedNanos = ticker.nanos();
  }

  /** Pauses for the work since the last pause; false when the thread was interrupted. */
  boolean afterSlice() {
    return strain.makeWay(resumedNanos, AFTER_SLICE_MAX);
  }
}
