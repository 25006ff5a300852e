package io.capstan.server.strong.raft.appender;

import static org.junit.jupiter.api.Assertions.assertEquals;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class HeartbeatScheduleTest {
  private static final long MS = 1_000_000;

  private final HeartbeatSchedule schedule = new HeartbeatSchedule(500 * MS, 0);

  @ParameterizedTest
  @CsvSource({"1000, 1500", "1003, 1500", "1400, 1500", "1450, 2000"})
  void periodicHeartbeatsFallOnTheSameInstantsInEveryGroup(long sent, long due) {
    schedule.heartbeatSent(sent * MS);

    assertEquals(due * MS, schedule.periodicDueNanos());
  }

  @Test
  void onlyAFollowerWithReadersIsNotifiedOfACommitPromptly() {
    long now = 5_000 * MS;
    schedule.appendAcknowledged(now - MS, now);
    assertEquals(now + 100 * MS, schedule.commitNoticeDueNanos(0, MS, now));

    schedule.readersReported(now);

    assertEquals(now + 2 * MS, schedule.commitNoticeDueNanos(0, MS, now));
  }

  @Test
  void aCommitThatAReadAwaitsIsAnnouncedAtOnce() {
    HeartbeatSchedule awaited = new HeartbeatSchedule(1_000_000_000, 0);
    awaited.appendAcknowledged(0, 5);
    awaited.commitAwaited(7);

    assertEquals(5, awaited.commitNoticeDueNanos(6, 0, 5));
    assertEquals(1_000_005, awaited.commitNoticeDueNanos(7, 0, 5));
  }
}
