package io.capstan.server.storage;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.capstan.server.testing.FakeTimers;
import java.time.Duration;
import org.junit.jupiter.api.Test;

class TokenBucketTest {
  @Test
  void callersQueueUpAfterABurstOfOneSecond() {
    FakeTimers time = new FakeTimers();
    TokenBucket bucket = new TokenBucket(1000, time);
    time.advance(Duration.ofHours(1));
    assertEquals(0, bucket.reserve(1000));
    assertEquals(500_000_000, bucket.reserve(500));
    assertEquals(1_500_000_000, bucket.reserve(1000));
    time.advance(Duration.ofSeconds(2));
    assertEquals(0, bucket.reserve(500));
  }
}
