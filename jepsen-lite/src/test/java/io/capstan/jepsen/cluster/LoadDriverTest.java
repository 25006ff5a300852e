package io.capstan.jepsen.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.time.Duration;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
final class LoadDriverTest {

  private final LoadDriver driver = new LoadDriver("test");

  @Test
  void stopWaitsForTheRequestInFlightAndStartsNoOther() throws Exception {
    BlockingQueue<Long> numbers = new LinkedBlockingQueue<>();
    CompletableFuture<Boolean> response = new CompletableFuture<>();
    driver.startClosedLoop(
        Duration.ZERO,
        number -> {
          numbers.add(number);
          assertTrue(number == 0 || response.join());
        });
    assertEquals(0, numbers.take());
    assertEquals(1, numbers.take());
    CountDownLatch stopping = new CountDownLatch(1);
    driver.start(() -> {
      while (driver.isRunning()) {
        Thread.onSpinWait();
      }
      stopping.countDown();
    });

    CompletableFuture<Void> stopped = CompletableFuture.runAsync(driver::stop);
    stopping.await();
    assertThrows(TimeoutException.class, () -> stopped.get(100, TimeUnit.MILLISECONDS));
    response.complete(true);
    stopped.get();
    assertTrue(numbers.isEmpty());
    assertFalse(driver.hasFailed());
  }

  @Test
  void stopReportsAClientThatThrew() {
    RuntimeException bug = new IllegalArgumentException("a bug");
    driver.start(() -> {
      throw bug;
    });
    assertSame(bug, assertThrows(IllegalStateException.class, driver::stop).getCause());
    assertTrue(driver.hasFailed());
  }
}
