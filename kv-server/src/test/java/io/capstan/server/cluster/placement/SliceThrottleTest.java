package io.capstan.server.cluster.placement;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.runtime.Ticker;
import io.capstan.server.node.scheduling.WorkerLagProbe;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

class SliceThrottleTest {
  private static final long MILLI = 1_000_000;

  /** Each look at the clock takes a millisecond. */
  private final AtomicLong now = new AtomicLong();

  private final Ticker ticker = () -> now.addAndGet(MILLI);
  private final Queue<Runnable> waiting = new ArrayDeque<>();
  private final WorkerLagProbe strain = new WorkerLagProbe(waiting::add, ticker);

  @Test
  void aSliceIsCopiedWithPausesUntilItHasTakenHalfAMinute() throws InterruptedException {
    strain.execute(() -> {});
    now.addAndGet(50 * MILLI);
    waiting.remove().run();
    strain.execute(() -> {});
    waiting.remove().run();
    SliceThrottle pace = new SliceThrottle(strain, ticker);

    for (int page = 0; page < 2; page++) { // a pause does not count as work
      long paused = pausedAfterPage(pace, 10);
      assertTrue(paused >= 30 && paused < 60, () -> paused + " ms");
    }
    strain.execute(() -> {}); // and never runs
    assertTrue(pausedAfterPage(pace, 30_000) <= 5);
  }

  private long pausedAfterPage(SliceThrottle pace, long workedMillis) throws InterruptedException {
    long ended = now.addAndGet(workedMillis * MILLI);
    pace.afterPage();
    return (now.get() - ended) / MILLI;
  }
}
