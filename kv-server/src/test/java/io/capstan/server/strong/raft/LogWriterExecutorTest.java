package io.capstan.server.strong.raft;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.capstan.runtime.Threads;
import io.capstan.server.testing.Await;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Future;
import org.apache.ratis.util.DataBlockingQueue;
import org.apache.ratis.util.SizeInBytes;
import org.apache.ratis.util.TimeDuration;
import org.junit.jupiter.api.Test;

class LogWriterExecutorTest {
  private final DataBlockingQueue<String> queue =
      new DataBlockingQueue<>("tasks", SizeInBytes.ONE_KB, 1, String::length);
  private final ExecutorService executor = new LogWriterExecutor(Threads.fixed("writer", 1), queue);

  @Test
  void shutdownWakesAnIdleWriter() throws Exception {
    Thread writer = executor.submit(Thread::currentThread).get();
    Future<String> poll = executor.submit(() -> queue.poll(TimeDuration.ONE_DAY));
    Await.until("the writer waits", () -> writer.getState() == Thread.State.TIMED_WAITING);

    executor.shutdown();

    Await.until("the writer has ended", poll::isDone);
  }

  @Test
  void shutdownDoesNotInterruptAWrite() throws Exception {
    var writing = new CountDownLatch(1);
    var disk = new CompletableFuture<String>();
    Future<String> write =
        executor.submit(
            () -> {
              writing.countDown();
              String result = disk.join();
              return Thread.interrupted() ? "interrupted" : result;
            });
    writing.await();

    executor.shutdown();
    disk.complete("synced");

    assertEquals("synced", write.get());
  }
}
