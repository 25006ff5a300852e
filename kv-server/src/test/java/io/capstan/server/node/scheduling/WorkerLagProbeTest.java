package io.capstan.server.node.scheduling;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.runtime.Ticker;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

class WorkerLagProbeTest {
  private static final long MILLI = 1_000_000;
  private static final Duration LIMIT = Duration.ofSeconds(1);

  /** Each look at the clock takes a millisecond. */
  private final AtomicLong now = new AtomicLong();

  private final Ticker ticker = () -> now.addAndGet(MILLI);
  private final Queue<Runnable> waiting = new ArrayDeque<>();
  private final WorkerLagProbe strain = new WorkerLagProbe(waiting::add, ticker);

  @Test
  void workGoesOnAtOnceWhileRequestsAreQuick() {
    strain.execute(() -> {});
    waiting.remove().run();

    assertTrue(rested(40) <= 5);
  }

  @Test
  void whileRequestsHaveToWaitTheRestIsLongerThanTheWork() {
    strain.execute(() -> {});
    now.addAndGet(50 * MILLI);
    waiting.remove().run();
    strain.execute(() -> {});
    waiting.remove().run();

    long rested = rested(40);

    assertTrue(rested >= 120 && rested < 140, () -> rested + " ms");
  }

  @Test
  void workIsHeldUpNoLongerThanTheLimit() {
    strain.execute(() -> {});
    now.addAndGet(50 * MILLI);

    long rested = rested(100);

    assertTrue(Math.abs(rested - LIMIT.toMillis()) <= 10, () -> rested + " ms");
  }

  @Test
  void littleWorkIsHeldUpForALittleTime() {
    strain.execute(() -> {});
    now.addAndGet(50 * MILLI);

    long rested = rested(2);

    assertTrue(rested >= 40 && rested <= 65, () -> rested + " ms");
  }

  @Test
  void aDelayIsForgottenWhenNoMoreRequestsArrive() {
    strain.execute(() -> {});
    now.addAndGet(50 * MILLI);
    waiting.remove().run();
    assertTrue(strain.isHigh());
    now.addAndGet(5_000 * MILLI);
    assertTrue(strain.isCalm());
  }

  private long rested(long workedMillis) {
    long started = now.get();
    now.addAndGet(workedMillis * MILLI);
    long ended = now.get();
    assertTrue(strain.yieldToRequests(started, LIMIT));
    return (now.get() - ended) / MILLI;
  }
}
