package io.capstan.client.retry;

import static org.junit.jupiter.api.Assertions.assertEquals;

import org.junit.jupiter.api.Test;

class DeadlineTest {
  private static final long MILLIS = 1_000_000;

  private long now;

  @Test
  void aBackoffThatLeavesNoTimeToRetryLastsUntilTheDeadline() {
    Deadline deadline = Deadline.in(5_000 * MILLIS, () -> now);
    now = 4_700 * MILLIS;
    assertEquals(4_890 * MILLIS, deadline.endOfPause(190 * MILLIS, 10));
    assertEquals(5_000 * MILLIS, deadline.endOfPause(191 * MILLIS, 10));
    assertEquals(5_000 * MILLIS, deadline.endOfPause(900 * MILLIS, 10));
  }

  @Test
  void aShortDeadlineReservesATenthPlusOneSweep() {
    Deadline deadline = Deadline.in(100 * MILLIS, () -> now);
    assertEquals(80 * MILLIS, deadline.endOfPause(80 * MILLIS, 10));
    assertEquals(100 * MILLIS, deadline.endOfPause(81 * MILLIS, 10));
  }

  @Test
  void callsThatAreSentPromptlyHaveEqualTimeoutsAndCanBePacked() {
    Deadline deadline = Deadline.in(5_000 * MILLIS, () -> now);
    assertEquals(4_950 * MILLIS, deadline.nodeTimeoutNanos(0));
    assertEquals(4_950 * MILLIS, deadline.nodeTimeoutNanos(49 * MILLIS));
    assertEquals(10 * MILLIS, deadline.nodeTimeoutNanos(4_990 * MILLIS));
  }

  @Test
  void aLongPollIsNotHedgedWhileTheNodeMayWaitForChanges() {
    Deadline deadline = Deadline.in(900 * MILLIS, () -> now);
    assertEquals(300 * MILLIS, deadline.hedgeNanos(0, 0, 0));
    assertEquals(550 * MILLIS, deadline.hedgeNanos(0, 1_000, 0));
    assertEquals(700 * MILLIS, deadline.hedgeNanos(0, 0, 600 * MILLIS));
  }

  @Test
  void aLongerSweepIntervalReservesMoreTime() {
    Deadline deadline = Deadline.in(5_000 * MILLIS, () -> now);
    assertEquals(4_800 * MILLIS, deadline.endOfPause(4_800 * MILLIS, 100));
    assertEquals(5_000 * MILLIS, deadline.endOfPause(4_801 * MILLIS, 100));
  }
}
