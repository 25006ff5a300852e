package io.capstan.backup;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.time.Duration;
import org.junit.jupiter.api.Test;

class LoadCallsTest {
  @Test
  void chunksMeetTheirDeadlineAtTheLowestBackgroundRate() {
    long bytes = LoadCalls.FIRST_CHUNK_BYTES;
    for (int i = 0; i < 10; i++) {
      Duration took = Duration.ofMillis(1000 * bytes * Workers.THREADS / (64 << 10));
      assertTrue(took.toSeconds() < 30, took.toString());
      bytes = LoadCalls.nextChunkBytes(bytes, took);
    }
  }

  @Test
  void chunksGrowAfterAFastResponseAndAreNeverEmpty() {
    assertTrue(LoadCalls.nextChunkBytes(LoadCalls.FIRST_CHUNK_BYTES, Duration.ZERO) >= (1 << 20));
    assertEquals(64 << 10, LoadCalls.nextChunkBytes(1, Duration.ofMinutes(1)));
  }
}
