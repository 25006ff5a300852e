package io.capstan.server.observability.stages;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.capstan.protocol.StageText;
import io.capstan.v1.StageTime;
import io.capstan.v1.StageTime.Stage;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

class StagesTest {
  private static final long MILLI = 1_000_000;

  private long now = 2 * MILLI;
  private final Stages write = new Stages(() -> now, now, true);

  @Test
  void theSlowestPeerThatAnsweredIsNamed() {
    Stages.Interval disk = write.begin(Wait.LOG_SYNC);
    Stages.Interval second = write.begin(new Wait.Peer("n2"));
    Stages.Interval third = write.begin(new Wait.Peer("n3"));
    endAfter(3, disk);
    endAfter(30, third);
    endAfter(11, second);
    now += MILLI;

    assertEquals(
        "replication 41.0 ms (n2), log sync 3.0 ms, admission 2.0 ms, response 1.0 ms",
        text(write));
  }

  @Test
  void aPeerThatTheQuorumDidNotNeedIsNotBlamed() {
    Stages.Interval disk = write.begin(Wait.LOG_SYNC);
    write.begin(new Wait.Peer("n2"));
    endAfter(3, disk);
    now += 8 * MILLI;

    assertEquals(
        "response 8.0 ms, log sync 3.0 ms, admission 2.0 ms",
        StageText.of(write.breakdown(0, now, true).stages()));
  }

  @Test
  void aTimeoutNamesEveryPeerThatHasNotAnswered() {
    Stages.Interval disk = write.begin(Wait.LOG_SYNC);
    write.begin(new Wait.Peer("n3"));
    write.begin(new Wait.Peer("n2"));
    endAfter(1, disk);
    now += 900 * MILLI;

    assertEquals("replication 900.0 ms (n2, n3), admission 2.0 ms, log sync 1.0 ms", text(write));
  }

  @Test
  void aReadQueuesBetweenTheEndOfItsWaitAndItsResumption() {
    Stages read = new Stages(() -> now, now, false);
    Stages.Interval leader = read.begin(new Wait.Peer("n2"));
    now += 50 * MILLI;
    leader.endAfter(10 * MILLI);
    now += 5 * MILLI;

    assertEquals(
        "queue 40.0 ms, replication 10.0 ms (n2), read 5.0 ms, admission 2.0 ms", text(read));
  }

  @Test
  void theStagesAddUpWhateverTheWaits() {
    Random random = new Random(1);
    List<Wait> waits = List.of(Wait.QUEUE, Wait.READ, Wait.LOG_SYNC, new Wait.Peer("n2"));
    for (int round = 0; round < 200; round++) {
      long arrived = random.nextLong();
      long start = arrived + random.nextInt(10_000);
      Stages stages = new Stages(() -> start, start, random.nextBoolean());
      for (int i = 0; i < round; i++) {
        long from = start + random.nextInt(100_000) - 1000;
        stages.begin(waits.get(i % waits.size()), from).endAt(from + random.nextInt(30_000));
      }
      long end = start + random.nextInt(100_000);

      assertEquals(
          (end - arrived) / 1000,
          stages.breakdown(arrived, end).stages().stream().mapToLong(StageTime::getMicros).sum(),
          "round " + round);
    }
  }

  @Test
  void aTimelineLeavesIdleAndForgottenPeriodsToAnotherWait() {
    Timeline timeline = new Timeline(2);
    timeline.enter(Stage.STAGE_LOG_SYNC, "", 0);
    timeline.enter(Stage.STAGE_APPLY, "", 10 * MILLI);
    timeline.enter(Timeline.IDLE, "", 13 * MILLI);
    Breakdown time = new Breakdown();

    timeline.explain(5 * MILLI, 14 * MILLI, time, Wait.QUEUE);

    assertEquals("queue 6.0 ms, apply 3.0 ms", StageText.of(time.stages()));
  }

  private void endAfter(long millis, Stages.Interval interval) {
    now += millis * MILLI;
    interval.end();
  }

  private String text(Stages stages) {
    return StageText.of(stages.breakdown(0, now).stages());
  }
}
