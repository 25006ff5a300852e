package io.capstan.jepsen.run;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.runtime.Randoms;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.Test;

/** Uses a clock that advances by ten microseconds on each read. */
class PaceTest {
  private static final long TICK_NANOS = 10_000;
  private static final int RATE = 50_000;
  private static final int PROCESSES = 2;

  /** The mean interval between the requests of one process. */
  private static final long MEAN_NANOS = 1_000_000_000L * PROCESSES / RATE;

  private static final Plan PLAN = FakeStore.plan(PROCESSES, RATE);

  private long nanos;

  private Pace pace(long seed) {
    return new Pace(() -> nanos += TICK_NANOS, PLAN, Randoms.seeded(seed), () -> false);
  }

  /** Returns the times at which a process sends its requests. */
  private List<Long> sendTimes(Pace pace, int count) {
    List<Long> sendTimes = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      assertTrue(pace.await(() -> false));
      sendTimes.add(nanos);
    }
    return sendTimes;
  }

  @Test
  void eachProcessSendsAtItsShareOfTheRate() {
    int count = 200;
    double each = (double) sendTimes(pace(1), count).get(count - 1) / count;
    assertEquals(MEAN_NANOS, each, MEAN_NANOS * 0.1);
  }

  @Test
  void aStallCausesNoCatchUpBurst() {
    Pace pace = pace(1);
    List<Long> unused = sendTimes(pace, 10);
    nanos += 1_000 * MEAN_NANOS;
    long before = nanos;
    int count = 50;
    long took = sendTimes(pace, count).get(count - 1) - before;
    assertTrue(took > 0.8 * count * MEAN_NANOS, () -> count + " requests in " + took + " ns");
  }

  @Test
  void theSeedDeterminesTheSendTimes() {
    List<Long> once = sendTimes(pace(7), 20);
    nanos = 0;
    assertEquals(once, sendTimes(pace(7), 20));
    nanos = 0;
    assertNotEquals(once, sendTimes(pace(8), 20));
  }

  /** Returns when a request is sent, on a clock that advances by 300 ms with each poll. */
  private long sendMillisIfOverloadedUntil(long millis) {
    nanos = 0;
    BooleanSupplier overloaded = () -> nanos < millis * 1_000_000;
    Pace pace = new Pace(() -> nanos, PLAN, Randoms.seeded(1), overloaded);
    assertTrue(pace.await(() -> (nanos += 300_000_000) < 0));
    return nanos / 1_000_000;
  }

  @Test
  void aRequestWaitsForOverloadedProxiesButAtMostASecond() {
    assertEquals(300, sendMillisIfOverloadedUntil(0));
    assertEquals(600, sendMillisIfOverloadedUntil(500));
    assertEquals(1_200, sendMillisIfOverloadedUntil(60_000));
  }

  @Test
  void aClientIsNotHeldBackForTenSecondsAfterAFailure() {
    Pace pace = new Pace(() -> nanos, PLAN, Randoms.seeded(1), () -> true);
    BooleanSupplier poll = () -> (nanos += 500_000_000) < 0;
    pace.failed();
    for (long millis = 500; millis < 10_000; millis += 500) {
      assertTrue(pace.await(poll));
      assertEquals(millis, nanos / 1_000_000);
    }
    assertTrue(pace.await(poll));
    assertEquals(10_500, nanos / 1_000_000);
  }

  @Test
  void awaitReturnsFalseOnceStopped() {
    assertFalse(pace(1).await(() -> true));
  }
}
