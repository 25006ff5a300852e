package io.capstan.server.scheduling;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.runtime.Flushes;
import io.capstan.server.testing.TestLoop;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

final class LoopTasksTest {
  private final TestLoop loop = new TestLoop();
  private final List<String> events = new ArrayList<>();

  @AfterEach
  void close() {
    loop.close();
  }

  @Test
  void otherThreadsTakeNoTasks() {
    assertFalse(LoopTasks.offer(1, () -> {}));
    assertFalse(LoopTasks.current().hasBudget());
  }

  @Test
  void theTasksOfAnIterationShareOneFlushEvenIfOneFails() {
    Runnable flush = () -> events.add("flush");
    Runnable task =
        () -> {
          events.add("task");
          Flushes.soon(flush);
        };

    loop.inIteration(() ->
        LoopTasks.offer(1, task)
            && LoopTasks.offer(
                1,
                () -> {
                  throw new IllegalStateException("expected by the test");
                })
            && LoopTasks.offer(1, task));

    assertEquals(List.of("task", "task", "flush"), events);
  }

  @Test
  void eachIterationHasItsOwnBudget() {
    for (int iteration = 0; iteration < 2; iteration++) {
      assertTrue(
          loop.inIteration(
              () -> LoopTasks.offer(LoopTasks.BUDGET, () -> {}) && !LoopTasks.offer(1, () -> {})));
    }
  }

  @Test
  void aTaskThatAFlushOffersRuns() throws Exception {
    CompletableFuture<Boolean> ran = new CompletableFuture<>();

    loop.inIteration(() ->
        LoopTasks.offer(1, () -> Flushes.soon(() -> LoopTasks.offer(1, () -> ran.complete(true)))));

    assertTrue(ran.get(1, TimeUnit.MINUTES));
  }
}
