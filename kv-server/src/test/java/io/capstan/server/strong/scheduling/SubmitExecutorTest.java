package io.capstan.server.strong.scheduling;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.capstan.runtime.Flushes;
import io.capstan.runtime.Threads;
import io.capstan.server.testing.Await;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

class SubmitExecutorTest {
  private final List<Runnable> handedOff = new ArrayList<>();
  private final SubmitExecutor executor = new SubmitExecutor(1, handedOff::add);
  private final AtomicLong ran = new AtomicLong();

  @Test
  void aStalledSubmissionOccupiesOnlyOneWorker() throws InterruptedException {
    CompletableFuture<Boolean> entered = new CompletableFuture<>();
    CompletableFuture<Boolean> disk = new CompletableFuture<>();
    Runnable stalled =
        () -> {
          entered.complete(true);
          Await.result(disk);
        };
    Thread worker = Threads.start("worker", () -> Flushes.after(() -> executor.execute(stalled)));
    Await.result(entered);
    submitInFlushScope();
    assertEquals(0, ran.get());
    disk.complete(true);
    worker.join();
    submitInFlushScope();
    assertEquals(1, ran.get());
    assertEquals(1, handedOff.size());
  }

  @Test
  void eventLoopsAndThreadsOutsideAFlushScopeNeverSubmitInline() throws InterruptedException {
    Thread loop = Threads.unblocked("loop").newThread(this::submitInFlushScope);
    loop.start();
    loop.join();
    executor.execute(ran::incrementAndGet);
    assertEquals(0, ran.get());
    assertEquals(2, handedOff.size());
  }

  private void submitInFlushScope() {
    Flushes.after(() -> executor.execute(ran::incrementAndGet));
  }
}
