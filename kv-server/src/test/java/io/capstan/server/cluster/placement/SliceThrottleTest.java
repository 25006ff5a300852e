package io.capstan.server.cluster.placement;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.runtime.Ticker;
import io.capstan.server.scheduling.WorkerLagProbe;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

class SliceThrottleTest {
  private static final long MILLI = 1_000_000;

  /** The clock, which advances by a millisecond on each read. */
  private final AtomicLong now = new AtomicLong();

  private final Ticker ticker = () -> now.addAndGet(MILLI);
  private final Queue<Runnable> waiting = new ArrayDeque<>();
  private final WorkerLagProbe workerLag = new WorkerLagProbe(waiting::add, ticker);

  @Test
  void aSliceTransferIsThrottledForAtMost30Seconds() throws InterruptedException {
    workerLag.execute(() -> {});
    now.addAndGet(50 * MILLI);
    waiting.remove().run();
    workerLag.execute(() -> {});
    waiting.remove().run();
    SliceThrottle throttle = new SliceThrottle(workerLag, ticker);

    for (int page = 0; page < 2; page++) { // a pause does not count as work
      long paused = pausedAfterPage(throttle, 10);
      assertTrue(paused >= 30 && paused < 60, () -> paused + " ms");
    }
    workerLag.execute(() -> {}); // this task never runs
    assertTrue(pausedAfterPage(throttle, 30_000) <= 5);
  }

  private long pausedAfterPage(SliceThrottle throttle, long workedMillis)
      throws InterruptedException {
    long ended = now.addAndGet(workedMillis * MILLI);
    throttle.afterPage();
    return (now.get() - ended) / MILLI;
  }
}
