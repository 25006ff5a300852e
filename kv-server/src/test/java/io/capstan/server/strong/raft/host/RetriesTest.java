package io.capstan.server.strong.raft.host;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

class RetriesTest {
  private final AtomicLong nanos = new AtomicLong();
  private final Retries retries = new Retries(nanos::get);

  /** Polls once per second, and returns the seconds at which an attempt was allowed. */
  private List<Integer> tries(int seconds) {
    List<Integer> tries = new ArrayList<>();
    for (int second = 0; second < seconds; second++) {
      if (retries.begin()) {
        tries.add(second);
      }
      nanos.addAndGet(Duration.ofSeconds(1).toNanos());
    }
    return tries;
  }

  @Test
  void retriesBackOffExponentiallyUpToALimit() {
    assertEquals(List.of(0, 1, 3, 7, 15, 31, 61, 91), tries(100));
  }

  @Test
  void theBackoffResetsAfterAQuietPeriod() {
    assertEquals(List.of(0, 1, 3), tries(5));
    nanos.addAndGet(Duration.ofMinutes(2).toNanos());
    assertEquals(List.of(0, 1, 3), tries(5));
  }
}
