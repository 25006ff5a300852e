package io.capstan.server.strong.raft.host;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Phaser;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

final class ParallelTest {
  @Test
  @Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
  void stepsRunConcurrently() {
    Phaser allStarted = new Phaser(3);
    assertEquals(
        Map.of(), Parallel.run(List.of(1, 2, 3), group -> allStarted.arriveAndAwaitAdvance()));
  }

  @Test
  @Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
  void anyNumberOfGroupsCanCloseAtOnce() {
    for (int count : List.of(0, 40)) {
      Phaser allStarted = new Phaser(count);
      List<Integer> groups = IntStream.range(0, count).boxed().toList();
      assertEquals(
          Map.of(), Parallel.runAtOnce(groups, group -> allStarted.arriveAndAwaitAdvance()));
    }
  }

  @Test
  void otherStepsCompleteDespiteAFailureAndAnInterrupt() {
    IOException corrupt = new IOException("corrupt");
    Set<Integer> ended = ConcurrentHashMap.newKeySet();
    Thread.currentThread().interrupt();

    Map<Integer, Exception> failures =
        Parallel.run(
            List.of(1, 2, 3),
            group -> {
              if (group == 2) {
                throw corrupt;
              }
              ended.add(group);
            });

    assertTrue(Thread.interrupted());
    assertEquals(Map.of(2, corrupt), failures);
    assertEquals(Set.of(1, 3), ended);
  }
}
