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

  /** The seconds, of so many, in which a caller who asks every second may try. */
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
  void whatKeepsFailingIsTriedLessAndLessOften() {
    assertEquals(List.of(0, 1, 3, 7, 15, 31, 61, 91), tries(100));
  }

  @Test
  void whatWentWellForLongIsTriedAtOnceAgain() {
    assertEquals(List.of(0, 1, 3), tries(5));
    nanos.addAndGet(Duration.ofMinutes(2).toNanos());
    assertEquals(List.of(0, 1, 3), tries(5));
  }
}
