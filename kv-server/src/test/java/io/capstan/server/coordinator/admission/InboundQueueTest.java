package io.capstan.server.coordinator.admission;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.lang.ref.WeakReference;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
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

  @Test
  void aTaskDoesNotRetainTheFramesThatItHasServed() {
    WeakReference<?> response = addFrameWithResponse();
    frames.add(
        1,
        () -> {
          System.gc();
          served.add(response.refersTo(null) ? 0 : 1);
        });
    tasks.remove().run();
    assertEquals(List.of(0), served, "retained responses");
  }

  private WeakReference<?> addFrameWithResponse() {
    var response = new CompletableFuture<byte[]>();
    frames.add(1, () -> response.complete(new byte[1]));
    return new WeakReference<>(response);
  }
}
