package io.capstan.spring.cache;

import static java.time.Duration.ofMillis;
import static org.junit.jupiter.api.Assertions.assertEquals;

import org.junit.jupiter.api.Test;

class LatencyTest {
  @Test
  void theShortDeadlineFollowsTheDistanceButNotOutliers() {
    var latency = new Latency();
    assertEquals(ofMillis(25), latency.shortDeadline());
    latency.record(ofMillis(1900));
    assertEquals(ofMillis(500), latency.shortDeadline());
    latency.record(ofMillis(80));
    assertEquals(ofMillis(240), latency.shortDeadline());
    latency.record(ofMillis(160));
    assertEquals(ofMillis(270), latency.shortDeadline());
    latency.record(ofMillis(1));
    assertEquals(ofMillis(25), latency.shortDeadline());
  }
}
