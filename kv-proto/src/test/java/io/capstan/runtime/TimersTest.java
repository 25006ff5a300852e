package io.capstan.runtime;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeoutException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(120)
class TimersTest {
  private static final Duration HOUR = Duration.ofHours(1);

  private final List<Runnable> waiting = new ArrayList<>();
  private final Timers manual =
      (delay, task) -> {
        waiting.add(task);
        return () -> waiting.remove(task);
      };

  @Test
  void anExpiredTimerEndsItsFuture() {
    var delay = manual.delay(HOUR);
    var failed = manual.failAfter(HOUR, new CompletableFuture<String>());
    var completed = manual.completeAfter(HOUR, new CompletableFuture<String>(), "late");
    assertFalse(delay.isDone() || failed.isDone() || completed.isDone());

    List.copyOf(waiting).forEach(Runnable::run);

    assertTrue(delay.isDone());
    assertInstanceOf(
        TimeoutException.class, assertThrows(ExecutionException.class, failed::get).getCause());
    assertEquals("late", completed.getNow(""));
  }

  @Test
  void aFutureThatEndsInTimeLeavesNoTimer() {
    assertEquals("done", manual.failAfter(HOUR, CompletableFuture.completedFuture("done")).join());
    manual.failAfter(HOUR, new CompletableFuture<String>()).complete("in time");
    manual.completeAfter(HOUR, new CompletableFuture<String>(), "late").cancel(false);

    assertEquals(List.of(), waiting);
  }

  @Test
  void aPooledTaskMayBlockWithoutDelayingOtherTimers() throws Exception {
    var pooledMayBlock = new CompletableFuture<Boolean>();
    var systemMayBlock = new CompletableFuture<Boolean>();
    var released = new CompletableFuture<Boolean>();
    try {
      Timers.pooled()
          .schedule(
              Duration.ZERO,
              () -> {
                pooledMayBlock.complete(Threads.mayBlock());
                released.join();
              });
      assertTrue(pooledMayBlock.get());

      Timers.system().schedule(Duration.ZERO, () -> systemMayBlock.complete(Threads.mayBlock()));
      assertFalse(systemMayBlock.get());
      Timers.pooled().delay(Duration.ZERO).get();
    } finally {
      released.complete(true);
    }
  }

  @Test
  void aSchedulerReportsTheExceptionOfAOneShotTaskAndSkipsACanceledOne() throws Exception {
    ScheduledExecutorService scheduler = Threads.scheduler("timer");
    Timers timers = Timers.on(scheduler);
    var reported = new CompletableFuture<Throwable>();
    var bug = new IllegalStateException("bug");
    try {
      scheduler.execute(() -> {
        Thread.currentThread().setUncaughtExceptionHandler((thread, e) -> reported.complete(e));
        timers.schedule(Duration.ZERO, () -> reported.cancel(false)).cancel();
        timers.schedule(
            Duration.ZERO,
            () -> {
              throw bug;
            });
      });

      assertSame(bug, reported.get());
    } finally {
      scheduler.shutdownNow();
    }
  }
}
