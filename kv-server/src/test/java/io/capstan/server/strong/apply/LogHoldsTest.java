package io.capstan.server.strong.apply;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.time.Duration;
import org.junit.jupiter.api.Test;

class LogHoldsTest implements LogHolds.Progress {
  private static final long NOTHING = Long.MAX_VALUE;

  private long nanos;
  private long committed = -1;
  private long goal = Long.MAX_VALUE;
  private final LogHolds holds = new LogHolds(() -> nanos);

  LogHoldsTest() {
    holds.begin(0, "n4", () -> 100);
  }

  @Override
  public long committed(int shard, String node) {
    return node.isEmpty() ? -1 : committed;
  }

  @Override
  public long goal(int shard, String node) {
    return goal;
  }

  @Test
  void aHoldLastsAsLongAsTheTransferAndTheCatchUpMakeProgress() {
    for (int part = 0; part < 10; part++) {
      assertEquals(100, afterMinutes(9));
      holds.renew(0, "n4");
    }
    for (committed = 200; committed < 2000; committed += 100) {
      assertEquals(committed, afterMinutes(9));
    }
    assertEquals(NOTHING, holds.lowest(1));
  }

  @Test
  void aHoldEndsWhenItsReplicaVotesAndHasCaughtUp() {
    committed = 200;
    goal = 300;
    assertEquals(200, afterMinutes(0));

    committed = 300;
    goal = 400;
    assertEquals(NOTHING, afterMinutes(0));
  }

  @Test
  void aHoldEndsWhenItsReplicaStalls() {
    assertEquals(NOTHING, afterMinutes(11));
  }

  @Test
  void aNewTransferReplacesTheReceiversEarlierHoldOnly() {
    holds.begin(0, "", () -> 150);
    holds.begin(0, "", () -> 300);
    holds.begin(0, "n4", () -> 400);

    assertEquals(150, holds.lowest(0));
  }

  private long afterMinutes(int minutes) {
    nanos += Duration.ofMinutes(minutes).toNanos();
    holds.follow(this);
    return holds.lowest(0);
  }
}
