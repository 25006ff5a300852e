package io.capstan.server.strong.request;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.runtime.Threads;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class FreshnessDemandTest {
  private static final Duration LIMIT = Duration.ofHours(1);

  private final AtomicLong now = new AtomicLong();
  private final ScheduledExecutorService timers = Threads.scheduler("test");
  private final FreshnessDemand demand = new FreshnessDemand(now::get, timers, Runnable::run);

  @AfterEach
  void stop() {
    timers.shutdownNow();
  }

  @Test
  void requestsShareOnePeriodThatEndsAfterTheLast() {
    AtomicInteger starts = new AtomicInteger();
    demand.onStart(starts::incrementAndGet);
    for (int i = 0; i < 3; i++) {
      demand.request();
      pass(FreshnessDemand.LINGER);
    }
    assertEquals(1, starts.get());
    pass(Duration.ofMillis(1));
    assertFalse(demand.isActive());
    demand.request();
    assertEquals(2, starts.get());
  }

  @Test
  void eachPeriodWaitsForItsOwnFirstProof() {
    for (int i = 0; i < 2; i++) {
      CompletableFuture<Void> first = read();
      assertFalse(first.isDone());
      demand.proved();
      assertTrue(first.isDone());
      assertTrue(read().isDone());
      pass(LIMIT);
    }
  }

  @Test
  void withoutAProofOnlyTheFirstReadsOfAPeriodWait() {
    assertFalse(read().isDone());
    now.addAndGet(LIMIT.toNanos());
    assertTrue(read().isDone());
  }

  private CompletableFuture<Void> read() {
    demand.request();
    return demand.awaitFirstProof(LIMIT, Long.MAX_VALUE);
  }

  private void pass(Duration time) {
    now.addAndGet(time.toNanos());
    demand.expire();
  }
}
