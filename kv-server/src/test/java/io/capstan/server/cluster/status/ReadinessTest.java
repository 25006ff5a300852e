package io.capstan.server.cluster.status;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.runtime.Threads;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

final class ReadinessTest {
  private final ScheduledExecutorService timer = Threads.scheduler("readiness-test");
  private final Queue<Runnable> tasks = new ArrayDeque<>();
  private final List<Boolean> health = new ArrayList<>();
  private final Readiness readiness = new Readiness(tasks::add, timer);
  private boolean ready;

  @BeforeEach
  void start() {
    readiness.start(() -> ready, health::add);
    tasks.remove().run();
  }

  @AfterEach
  void stop() {
    timer.shutdownNow();
  }

  @Test
  void theEventThatMakesTheNodeReadyReleasesWaitersAndUpdatesHealth() {
    CompletableFuture<Void> waiter = await();
    event(false);
    assertFalse(waiter.isDone());

    event(true);
    assertTrue(waiter.isDone());
    assertTrue(await().isDone());
    assertEquals(List.of(false, false, true), health);
  }

  @Test
  void callersWaitAgainWhenTheNodeIsNoLongerReady() {
    event(true);
    event(false);
    CompletableFuture<Void> waiter = await();
    assertFalse(waiter.isDone());

    event(true);
    assertTrue(waiter.isDone());
  }

  @Test
  void aWaiterThatTimesOutDoesNotReleaseOthers() throws Exception {
    CompletableFuture<Void> other = await();
    readiness.await(Duration.ofMillis(1)).toCompletableFuture().get(1, TimeUnit.MINUTES);
    assertFalse(other.isDone());
  }

  @Test
  void pendingRechecksAreCoalesced() {
    readiness.recheck();
    readiness.recheck();
    assertEquals(1, tasks.size());
  }

  private CompletableFuture<Void> await() {
    return readiness.await(Duration.ofDays(1)).toCompletableFuture();
  }

  private void event(boolean nowReady) {
    ready = nowReady;
    readiness.recheck();
    tasks.remove().run();
  }
}
