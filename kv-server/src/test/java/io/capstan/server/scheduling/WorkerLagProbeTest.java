package io.capstan.server.scheduling;

import static org.junit.jupiter.api.Assertions.assertEquals;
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

  /** The clock, which advances by a millisecond on each read. */
  private final AtomicLong now = new AtomicLong();

  private final Ticker ticker = () -> now.addAndGet(MILLI);
  private final Queue<Runnable> waiting = new ArrayDeque<>();
  private final WorkerLagProbe workerLag = new WorkerLagProbe(waiting::add, ticker);

  @Test
  void backgroundWorkIsNotPausedWithoutWorkerLag() {
    workerLag.execute(() -> {});
    waiting.remove().run();

    assertTrue(pausedMillis(40) <= 5);
  }

  @Test
  void underWorkerLagThePauseIsLongerThanTheWork() {
    workerLag.execute(() -> {});
    now.addAndGet(50 * MILLI);
    waiting.remove().run();
    workerLag.execute(() -> {});
    waiting.remove().run();

    long pausedMillis = pausedMillis(40);

    assertTrue(pausedMillis >= 120 && pausedMillis < 140, () -> pausedMillis + " ms");
  }

  @Test
  void thePauseIsCappedAtTheLimit() {
    workerLag.execute(() -> {});
    now.addAndGet(50 * MILLI);

    long pausedMillis = pausedMillis(100);

    assertTrue(Math.abs(pausedMillis - LIMIT.toMillis()) <= 10, () -> pausedMillis + " ms");
  }

  @Test
  void shortWorkGetsAShortPause() {
    workerLag.execute(() -> {});
    now.addAndGet(50 * MILLI);

    long pausedMillis = pausedMillis(2);

    assertTrue(pausedMillis >= 40 && pausedMillis <= 65, () -> pausedMillis + " ms");
  }

  @Test
  void lagExpiresWhenNoMoreRequestsArrive() {
    workerLag.execute(() -> {});
    now.addAndGet(50 * MILLI);
    waiting.remove().run();
    assertTrue(workerLag.isHigh());
    now.addAndGet(5_000 * MILLI);
    assertTrue(workerLag.isCalm());
  }

  @Test
  void requestsThatStayOnAnEventLoopAreSampled() {
    now.addAndGet(1_000 * MILLI);
    for (int frame = 0; frame < 20; frame++) {
      LoopTasks.current().sampleLag(workerLag, ticker.nanos());
    }

    assertEquals(1, waiting.size());
    assertTrue(workerLag.isHigh());
  }

  private long pausedMillis(long workedMillis) {
    long started = now.get();
    now.addAndGet(workedMillis * MILLI);
    long ended = now.get();
    assertTrue(workerLag.yieldToRequests(started, LIMIT));
    return (now.get() - ended) / MILLI;
  }
}
