package io.capstan.backup;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class ProgressSavesTest {
  private long millis;
  private final ProgressSaves saves = new ProgressSaves(() -> millis * 1_000_000);

  @Test
  void aFastCopyOfLargeFilesSavesAtOnceAndThenEveryFiveSeconds() {
    List<Long> saved = new ArrayList<>();
    for (; millis < 12_000; millis += 100) {
      saves.copied(64 << 20);
      if (saves.isDue()) {
        saves.saved(10_000);
        saved.add(millis);
      }
    }
    assertEquals(List.of(0L, 5_000L, 10_000L), saved);
  }

  @Test
  void anExtraSaveWaitsUntilASecondAfterTheLast() {
    assertEquals(Duration.ZERO, saves.delay());
    saves.saved(10_000);
    millis += 300;
    assertEquals(Duration.ofMillis(700), saves.delay());
  }
}
