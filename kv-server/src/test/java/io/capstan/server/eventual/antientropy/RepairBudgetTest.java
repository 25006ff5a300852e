package io.capstan.server.eventual.antientropy;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.capstan.runtime.Blocking;
import io.capstan.server.eventual.quorum.PeerTimeout;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

class RepairBudgetTest {
  private final AtomicLong nanos = new AtomicLong();
  private final AtomicLong bytes = new AtomicLong();
  private final Blocking waiting =
      new Blocking() {
        @Override
        public <T> T await(CompletableFuture<T> future, Duration limit) throws TimeoutException {
          nanos.addAndGet(limit.toNanos());
          throw new TimeoutException();
        }
      };
  private final RepairBudget budget =
      new RepairBudget(
          1_000, bytes::get, nanos::get, new PeerTimeout(Duration.ofSeconds(1), waiting));

  @Test
  void bytesBeyondAOneSecondBurstAreThrottled() throws InterruptedException {
    assertEquals(0, pausedMillisAfter(1_000));
    assertEquals(500, pausedMillisAfter(500));
    assertEquals(4_000, pausedMillisAfter(4_000));
  }

  @Test
  void idleTimeAccumulatesAtMostOneSecondOfBudget() throws InterruptedException {
    nanos.addAndGet(Duration.ofHours(1).toNanos());
    assertEquals(2_000, pausedMillisAfter(3_000));
  }

  @Test
  void aNewRateApplies() throws InterruptedException {
    assertEquals(0, pausedMillisAfter(1_000));
    budget.setRate(100);
    assertEquals(5_000, pausedMillisAfter(500));
  }

  private long pausedMillisAfter(long moved) throws InterruptedException {
    long before = nanos.get();
    bytes.addAndGet(moved);
    budget.afterPage();
    return Duration.ofNanos(nanos.get() - before).toMillis();
  }
}
