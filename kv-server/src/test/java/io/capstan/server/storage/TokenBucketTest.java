package io.capstan.server.storage;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.capstan.runtime.Blocking;
import io.capstan.server.testing.FakeTimers;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeoutException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class TokenBucketTest {
  @Test
  void callersQueueUpAfterABurstOfOneSecond() {
    FakeTimers time = new FakeTimers();
    TokenBucket bucket = new TokenBucket(1000, time, Blocking.THREAD);
    time.advance(Duration.ofHours(1));
    assertEquals(0, bucket.reserve(1000));
    assertEquals(500_000_000, bucket.reserve(500));
    assertEquals(1_500_000_000, bucket.reserve(1000));
    time.advance(Duration.ofSeconds(2));
    assertEquals(0, bucket.reserve(500));
  }

  /** The caller owes 10,000 bytes, of which 2,000 are paid when the rate changes. */
  @ParameterizedTest
  @CsvSource({"8000, 3000", "100, 82000"})
  void aNewRateAppliesToAWaitingCallerAndToLaterOnes(long rate, long endMillis)
      throws InterruptedException {
    FakeTimers time = new FakeTimers();
    Blocking waiting =
        new Blocking() {
          @Override
          public <T> T await(CompletableFuture<T> future, Duration limit) throws TimeoutException {
            for (long left = limit.toMillis(); left > 0 && !future.isDone(); left--) {
              time.advance(Duration.ofMillis(1));
            }
            if (future.isDone()) {
              return future.join();
            }
            throw new TimeoutException();
          }
        };
    TokenBucket bucket = new TokenBucket(1000, time, waiting);
    time.schedule(Duration.ofSeconds(2), () -> bucket.setRate(rate));

    bucket.acquire(11_000);

    assertEquals(endMillis, Duration.ofNanos(time.nanos()).toMillis());
    assertEquals(1_000_000_000, bucket.reserve(rate));
  }
}
