package io.capstan.server.observability.progress;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class ProgressTest {
  private long seconds;
  private final LongOperations operations =
      new LongOperations(() -> TimeUnit.SECONDS.toNanos(seconds));
  private final Progress progress = operations.begin("snapshot", "shard 0", Unit.BYTES, 1000);

  @Test
  void resumedWorkDoesNotCountTowardTheRate() {
    progress.skip(800);
    assertFalse(progress.report().hasMillisLeft());
    seconds = 10;
    progress.advance(100);
    assertEquals(10_000, operations.list().get(0).getMillisLeft());
    progress.close();
    assertEquals(List.of(), operations.list());
  }

  @Test
  void theTimeLeftFollowsTheRecentRate() {
    progress.advance(800);
    while (seconds < 100) {
      seconds++;
      progress.advance(1);
    }
    assertEquals(100_000, progress.report().getMillisLeft());
  }
}
