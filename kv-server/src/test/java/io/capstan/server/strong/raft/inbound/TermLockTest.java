package io.capstan.server.strong.raft.inbound;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.capstan.runtime.Threads;
import io.capstan.server.testing.Await;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** The ordering of steps that arrive while a step of term 1 is running. */
@Timeout(60)
class TermLockTest {
  private final TermLock termLock = new TermLock();
  private final CountDownLatch released = new CountDownLatch(1);
  private final List<String> ended = new CopyOnWriteArrayList<>();

  private Thread start(long term, String name) {
    Thread thread = Threads.daemon(name, () -> termLock.run(term, () -> ended.add(name)));
    thread.start();
    return thread;
  }

  private Thread startWaiting(long term, String name) {
    Thread thread = start(term, name);
    Await.until(name + " waits", () -> thread.getState() == Thread.State.WAITING);
    return thread;
  }

  private void holdFirst() {
    CountDownLatch running = new CountDownLatch(1);
    Supplier<Boolean> step =
        () -> {
          running.countDown();
          await(released);
          return ended.add("first");
        };
    Threads.daemon("first", () -> termLock.run(1, step)).start();
    await(running);
  }

  private static void await(CountDownLatch latch) {
    try {
      latch.await();
    } catch (InterruptedException e) {
      throw new AssertionError(e);
    }
  }

  @Test
  void aStepOfTheSameTermDoesNotWait() throws InterruptedException {
    holdFirst();
    start(1, "same").join();
    assertEquals(List.of("same"), ended);
    released.countDown();
  }

  @Test
  void aStepOfAnotherTermWaitsAndIsNotOvertakenByLaterOnes() throws InterruptedException {
    holdFirst();
    Thread next = startWaiting(2, "next");
    Thread late = startWaiting(1, "late");
    assertEquals(List.of(), ended);
    released.countDown();
    next.join();
    late.join();
    assertEquals(List.of("first", "next", "late"), ended);
  }

  @Test
  void aFailedStepDoesNotBlockTheNextOne() throws InterruptedException {
    Supplier<Boolean> failing =
        () -> {
          throw new IllegalStateException();
        };
    assertThrows(IllegalStateException.class, () -> termLock.run(1, failing));
    start(2, "next").join();
    assertEquals(List.of("next"), ended);
  }
}
