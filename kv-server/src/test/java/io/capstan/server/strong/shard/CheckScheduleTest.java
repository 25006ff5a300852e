package io.capstan.server.strong.shard;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.server.storage.files.FileOps;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class CheckScheduleTest {
  @TempDir Path directory;
  private long hours = 1000;

  private CheckSchedule restart() {
    return new CheckSchedule(
        FileOps.system(),
        directory,
        Duration.ofHours(24),
        () -> Instant.EPOCH.plus(Duration.ofHours(hours)),
        Runnable::run);
  }

  @Test
  void restartsDoNotPostponeACheck() {
    for (int i = 0; i < 4; i++) {
      assertFalse(restart().tryStart(0));
      hours += 6;
    }
    assertTrue(restart().tryStart(0));
  }

  @Test
  void onlyAFinishedCheckStartsTheNextInterval() {
    CheckSchedule schedule = restart();
    schedule.finished(0);
    hours += 24;
    assertTrue(schedule.tryStart(0));
    assertFalse(schedule.tryStart(0), "it is running");
    schedule.cancel(0);
    assertTrue(schedule.tryStart(0));
    assertTrue(restart().tryStart(0));
    schedule.finished(0);
    assertFalse(restart().tryStart(0));
  }

  @Test
  void aClockThatWasFarAheadDoesNotSuspendChecks() {
    restart().finished(0);
    hours -= 500;
    assertTrue(restart().tryStart(0));
  }

  @Test
  void aCorruptFileStartsTheIntervalAgain() throws IOException {
    Files.writeString(directory.resolve("CHECKED"), "0 yesterday");
    assertFalse(restart().tryStart(0));
    hours += 24;
    assertTrue(restart().tryStart(0));
  }
}
