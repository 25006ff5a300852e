package io.capstan.server.strong.scheduling;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.capstan.runtime.Flushes;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class CompletionsTest {
  private final List<Runnable> tasks = new ArrayList<>();
  private final List<Integer> ran = new ArrayList<>();
  private final Completions completions = new Completions(tasks::add);

  @Test
  void completionsInOneFlushScopeShareATask() {
    Flushes.after(() -> {
      completions.add(1, () -> ran.add(1));
      completions.add(1, () -> ran.add(2));
      assertEquals(List.of(), tasks);
    });
    tasks.remove(0).run();
    assertEquals(List.of(1, 2), ran);
    assertEquals(List.of(), tasks);
  }

  @Test
  void aFullTaskLeavesTheRestToAnotherWorker() {
    completions.add(Completions.REQUESTS_PER_TASK, () -> ran.add(1));
    completions.add(1, () -> ran.add(2));
    tasks.remove(0).run();
    assertEquals(List.of(1), ran);
    tasks.remove(0).run();
    assertEquals(List.of(1, 2), ran);
  }
}
