package io.capstan.server.strong.scheduling;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.capstan.server.storage.files.ManualScheduler;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class SharedTimeoutsTest {
  private final AtomicLong now = new AtomicLong();
  private final ManualScheduler timers = new ManualScheduler();
  private final SharedTimeouts alarms = new SharedTimeouts(now::get, timers);
  private final List<Long> fired = new ArrayList<>();

  @AfterEach
  void close() {
    timers.shutdownNow();
  }

  @Test
  void canceledAlarmsShareOneScheduledTaskAndNeverRun() {
    for (int i = 0; i < 100; i++) {
      alarmAt(20 + i).cancel();
    }
    assertEquals(1, timers.waiting());
    advanceTo(200);
    assertEquals(List.of(), fired);
    assertEquals(0, timers.waiting());
  }

  @Test
  void eachAlarmRunsOnceAtTheEarliestTimeItWasSetTo() {
    alarmAt(30).setNoLaterThan(10);
    alarmAt(20).setNoLaterThan(40);
    List.of(9, 10, 19, 20, 30, 40).forEach(this::advanceTo);
    assertEquals(List.of(10L, 20L), fired);
  }

  private SharedTimeouts.Alarm alarmAt(long nanos) {
    SharedTimeouts.Alarm alarm = alarms.create(() -> fired.add(now.get()));
    alarm.setNoLaterThan(nanos);
    return alarm;
  }

  private void advanceTo(long nanos) {
    now.set(nanos);
    timers.tick();
  }
}
