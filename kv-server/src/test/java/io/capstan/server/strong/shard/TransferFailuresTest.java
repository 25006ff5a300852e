package io.capstan.server.strong.shard;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.time.Duration;
import org.junit.jupiter.api.Test;

class TransferFailuresTest {
  private static final int SHARD = 3;

  private final TransferFailures failures = new TransferFailures();

  @Test
  void theBackoffDoublesUpToFourMinutes() {
    for (int seconds : new int[] {1, 2, 4, 8, 16, 32, 64, 128, 256, 256}) {
      failures.add(SHARD, "n1", "down", 0);
      assertBackoff("n1", seconds);
    }
  }

  @Test
  void aNewSourceIsTriedImmediatelyAndResetsTheBackoff() {
    failures.add(SHARD, "n1", "down", 0);
    failures.add(SHARD, "n1", "down", 0);
    assertFalse(failures.isBackingOff(SHARD, "n2", 0));

    failures.add(SHARD, "n2", "down", 0);

    assertBackoff("n2", 1);
  }

  private void assertBackoff(String source, int seconds) {
    long end = Duration.ofSeconds(seconds).toNanos();
    assertTrue(failures.isBackingOff(SHARD, source, end - 1));
    assertFalse(failures.isBackingOff(SHARD, source, end));
  }
}
