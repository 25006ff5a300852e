package io.capstan.server.coordinator.admission;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import org.junit.jupiter.api.Test;

final class InboundQueueTest {
  private final Queue<Runnable> tasks = new ArrayDeque<>();
  private final InboundQueue frames = new InboundQueue(tasks::add);
  private final List<Integer> served = new ArrayList<>();

  @Test
  void framesThatWaitShareATaskUntilItIsFull() {
    for (int i = 0; i < 3; i++) {
      int number = i;
      frames.add(InboundQueue.OPERATIONS_PER_TASK / 2, () -> served.add(number));
    }
    assertEquals(1, tasks.size());
    tasks.remove().run();
    assertEquals(List.of(0, 1), served);
    tasks.remove().run();
    assertEquals(List.of(0, 1, 2), served);
    assertTrue(tasks.isEmpty());
  }

  @Test
  void aFrameDoesNotWaitForOneThatIsBeingServed() {
    frames.add(
        1,
        () -> {
          frames.add(1, () -> served.add(1));
          tasks.remove().run();
          served.add(0);
        });
    tasks.remove().run();
    assertEquals(List.of(1, 0), served);
  }
}
