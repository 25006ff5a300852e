package io.capstan.server.eventual.quorum;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.time.Duration;
import org.junit.jupiter.api.Test;

class HedgeDelayTest {
  private static final long MILLI = 1_000_000;
  private static final long NOW = 1000 * MILLI;

  private final HedgeDelay delay = HedgeDelay.ofPointReads(Duration.ofMillis(20), 0);

  @Test
  void growsToItsLimitWhileMostReplicasQueueAndThenReturns() {
    respond("a", 0, 0);
    respond("b", 1, 100);
    respond("c", 1, 100);

    assertEquals(200 * MILLI, delay.nanos(NOW));
    assertEquals(20 * MILLI, delay.nanos(2 * NOW));
  }

  @Test
  void ignoresDistanceAndOneSlowReplica() {
    respond("a", 0, 0);
    respond("b", 80, 80);
    respond("c", 1, 900);

    assertEquals(20 * MILLI, delay.nanos(NOW));
  }

  private void respond(String node, long firstMillis, long laterMillis) {
    for (int i = 0; i < 50; i++) {
      delay.answered(node, NOW - (i == 0 ? firstMillis : laterMillis) * MILLI, NOW);
    }
  }
}
