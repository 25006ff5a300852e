package io.capstan.runtime;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Test;

class SweeperTest {
  private final Queue<Runnable> due = new ArrayDeque<>();
  private final AtomicInteger work = new AtomicInteger();

  /** A scheduler whose tasks the test runs manually. */
  private final ScheduledExecutorService timers =
      new ScheduledThreadPoolExecutor(0) {
        @Override
        public ScheduledFuture<?> schedule(Runnable task, long delay, TimeUnit unit) {
          due.add(task);
          return super.schedule(() -> {}, 0, unit);
        }
      };

  @Test
  void sweepingStopsWhenIdleAndResumesOnNewWork() {
    Sweeper sweeper = new Sweeper(timers, 10, () -> work.get() > 0, work::decrementAndGet);
    for (int round = 0; round < 2; round++) {
      work.set(2);
      sweeper.soon();
      sweeper.soon();
      assertEquals(1, due.size());
      due.remove().run();
      assertFalse(sweeper.isIdle());
      due.remove().run();
      assertEquals(0, due.size());
      assertTrue(sweeper.isIdle());
    }
  }

  @Test
  void aSweepThatFailsIsReportedAndTheNextOneFollows() throws InterruptedException {
    RuntimeException failure = new IllegalStateException("planned");
    Runnable failing =
        () -> {
          throw failure;
        };
    new Sweeper(timers, 10, () -> true, failing).soon();
    AtomicReference<Throwable> reported = new AtomicReference<>();
    Thread thread = Threads.daemon("sweep", due.remove());
    thread.setUncaughtExceptionHandler((where, what) -> reported.set(what));
    thread.start();
    thread.join();
    assertSame(failure, reported.get());
    assertEquals(1, due.size());
  }
}
