package io.capstan.jepsen.lab.load;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(120)
final class SteadyLoadTest {
  private static final long MILLI = 1_000_000;

  private final AtomicLong now = new AtomicLong(5 * MILLI);
  private final BlockingQueue<Long> sent = new LinkedBlockingQueue<>();
  private final CompletableFuture<Boolean> response = new CompletableFuture<>();

  private SteadyLoad start() {
    return new SteadyLoad(
        number -> {
          sent.add(number);
          return response;
        },
        4,
        now::get);
  }

  @Test
  void aFixedRateCatchesUpAndKeepsTheScheduledTimes() throws InterruptedException {
    SteadyLoad load = start();
    try (load) {
      assertEquals(0, sent.take());
      now.addAndGet(600 * MILLI);
      assertEquals(List.of(1L, 2L), List.of(sent.take(), sent.take()));
    }
    response.complete(true);

    assertTrue(sent.isEmpty());
    var latencies = load.takeLatencies();
    assertEquals(600 * MILLI, latencies.maxNanos());
    assertEquals(350, latencies.percentileNanos(50) / 1e6, 10);
    assertEquals(100, latencies.percentileNanos(1) / 1e6, 3);
  }

  @Test
  void aPermanentFailureIsCountedAndDoesNotStopTheLoad() throws InterruptedException {
    response.completeExceptionally(CapstanException.of(Failure.KEYSPACE_UNKNOWN, "scripted"));
    SteadyLoad load = start();
    try (load) {
      now.addAndGet(250 * MILLI);
      assertEquals(List.of(0L, 1L), List.of(sent.take(), sent.take()));
    }

    assertEquals(2, load.failures());
    assertEquals(2, load.takeLatencies().count());
    assertEquals(0, load.currentWindow().served());
  }
}
