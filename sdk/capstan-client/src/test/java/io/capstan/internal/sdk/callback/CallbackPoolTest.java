package io.capstan.internal.sdk.callback;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.runtime.Flushes;
import io.capstan.runtime.Threads;
import io.capstan.runtime.Timers;
import java.time.Duration;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class CallbackPoolTest {
  private final Queue<Runnable> checks = new ConcurrentLinkedQueue<>();
  private final CallbackPool manual =
      new CallbackPool(
          2,
          (delay, task) -> {
            checks.add(task);
            return () -> {};
          });
  private final CallbackPool pool = new CallbackPool(2, Timers.system());

  @AfterEach
  void close() {
    manual.close(Duration.ZERO);
    pool.close(Duration.ZERO);
  }

  @Test
  void theTasksOfOneFrameShareAWakeUp() {
    Semaphore done = new Semaphore(0);
    Flushes.after(() -> IntStream.range(0, 1_000).forEach(i -> manual.execute(done::release)));
    done.acquireUninterruptibly(1_000);
    assertEquals(1, manual.wakeUps());
  }

  @Test
  void blockedTasksGetThreadsUpToTheLimitAndOneMoreAfterALongStall() {
    Semaphore running = new Semaphore(0);
    Semaphore gate = new Semaphore(0);
    for (int i = 0; i < 10; i++) {
      manual.execute(() -> {
        running.release();
        gate.acquireUninterruptibly();
      });
    }
    running.acquireUninterruptibly();
    check(2);
    running.acquireUninterruptibly();
    check(100);
    assertEquals(2, manual.wakeUps());
    check(110);
    assertEquals(3, manual.wakeUps());
    CompletableFuture.runAsync(() -> {}, manual::executeNow).join();
    gate.release(10);
    running.acquireUninterruptibly(8);
  }

  private void check(int times) {
    for (int i = 0; i < times; i++) {
      checks.remove().run();
    }
  }

  @Test
  void moreTasksThanThreadsMayWaitForALaterTask() {
    CompletableFuture<Boolean> last = new CompletableFuture<>();
    var waiting =
        IntStream.range(0, 10)
            .mapToObj(i -> CompletableFuture.supplyAsync(last::join, pool))
            .toList();
    pool.execute(() -> last.complete(true));
    waiting.forEach(task -> assertTrue(task.join()));
  }

  @Test
  void theRequestOfAWaitingTaskSkipsTheQueue() {
    AtomicInteger others = new AtomicInteger();
    CompletableFuture<Integer> before = new CompletableFuture<>();
    Flushes.after(() -> {
      manual.execute(() ->
          before.complete(CompletableFuture.supplyAsync(others::get, manual.forRequest()).join()));
      manual.execute(others::incrementAndGet);
    });
    assertEquals(0, before.join());
  }

  @Test
  void noWakeUpIsLostEvenWithoutChecks() throws InterruptedException {
    Runnable submitter =
        () ->
            IntStream.range(0, 1_000)
                .forEach(i -> CompletableFuture.runAsync(() -> {}, manual).join());
    Thread other = Threads.start("submitter", submitter);
    submitter.run();
    other.join();
  }

  @Test
  void threadsHaveTheCreatorsClassLoaderAndEndOnClose() throws InterruptedException {
    CompletableFuture<Thread> worker = new CompletableFuture<>();
    Thread foreign =
        Threads.daemon(
            "foreign", () -> pool.execute(() -> worker.complete(Thread.currentThread())));
    foreign.setContextClassLoader(ClassLoader.getPlatformClassLoader());
    foreign.start();
    assertTrue(worker.join().isDaemon());
    assertSame(
        Thread.currentThread().getContextClassLoader(), worker.join().getContextClassLoader());
    pool.close(Duration.ofMinutes(1));
    worker.join().join();
    CompletableFuture.supplyAsync(Thread::currentThread, pool).join().join();
  }
}
