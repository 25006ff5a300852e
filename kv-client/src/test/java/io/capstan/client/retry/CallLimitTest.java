package io.capstan.client.retry;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

final class CallLimitTest {
  private static final int MAX = 65_536;
  private static final long ALLOWED = 8_000;

  private final CallLimit limit = new CallLimit(MAX, 0);
  private long nanos;

  @Test
  void aBurstThatIsServedLateButInTimeIsNotLimited() {
    limit.succeeded(ALLOWED - 1, ALLOWED);
    endPeriod(50_000);
    assertEquals(MAX, calls());
  }

  @Test
  void callsToAShardThatIsDownDoNotLimitTheOthers() {
    limit.timedOut();
    limit.succeeded(1, ALLOWED);
    endPeriod(50_000);
    assertEquals(MAX, calls());
  }

  @Test
  void theLimitFallsUnderOverloadUntilLatencyRecovers() {
    limit.timedOut();
    limit.succeeded(ALLOWED - 1, ALLOWED);
    endPeriod(50_000);
    assertEquals(CallLimit.CALLS_MIN, calls());
    endPeriod(CallLimit.CALLS_MIN);
    assertTrue(calls() > CallLimit.CALLS_MIN);
    limit.succeeded(ALLOWED / 4, ALLOWED);
    endPeriod(CallLimit.CALLS_MIN);
    assertEquals(CallLimit.CALLS_MIN, calls());
    for (int period = 0; period < 80; period++) {
      endPeriod(10);
    }
    assertEquals(MAX, calls());
  }

  @Test
  void theLimitFallsIfAllCallsTimeOut() {
    for (int period = 0; period < 2 * CallLimit.STALL_PERIODS; period++) {
      limit.overdue();
      limit.timedOut();
      endPeriod(calls());
    }
    assertEquals(CallLimit.CALLS_MIN, calls());
  }

  @Test
  void callsToAHungShardDoNotLimitOccasionalCallsToOthers() {
    for (int period = 0; period < 2 * CallLimit.STALL_PERIODS; period++) {
      limit.overdue();
      limit.timedOut();
      if (period % 10 == 0) {
        limit.succeeded(1, ALLOWED);
      }
      endPeriod(50_000);
    }
    assertEquals(MAX, calls());
  }

  @Test
  void theLargestLimitIsReachedAgain() {
    CallLimit largest = new CallLimit(Integer.MAX_VALUE, 0);
    largest.timedOut();
    largest.succeeded(ALLOWED - 1, ALLOWED);
    for (int period = 1; period < 500; period++) {
      largest.adjust(period * CallLimit.PERIOD_NANOS, 50_000);
      assertNull(largest.refusal(50_000, 1));
    }
    assertNull(largest.refusal(Integer.MAX_VALUE - 1, Integer.MAX_VALUE - 1));
  }

  private void endPeriod(int inFlight) {
    nanos += CallLimit.PERIOD_NANOS;
    limit.adjust(nanos, inFlight);
  }

  private int calls() {
    return IntStream.rangeClosed(0, MAX)
        .filter(calls -> limit.refusal(calls, calls) != null)
        .findFirst()
        .orElseThrow();
  }
}
