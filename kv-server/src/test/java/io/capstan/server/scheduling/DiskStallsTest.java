package io.capstan.server.scheduling;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class DiskStallsTest {
  private final DiskStalls disk = new DiskStalls();
  private final DiskStalls.Writer writer = disk.writer();

  private void pass(int millis) {
    IntStream.range(0, millis / 100).forEach(i -> disk.sample(Duration.ofMillis(100).toNanos()));
  }

  private void write(int millis) {
    writer.begin();
    pass(millis);
    writer.end();
  }

  @Test
  void aBusyDiskIsNotStalled() {
    IntStream.range(0, 20).forEach(i -> write(1500));
    assertFalse(disk.isStalled());
  }

  @Test
  void aPauseOfTheProcessIsNotAStall() {
    writer.begin();
    pass(100);
    disk.sample(Duration.ofMinutes(1).toNanos());
    assertFalse(disk.isStalled());
  }

  @Test
  void aStallEndsAfterAQuietTimeThatDoublesWithEachRelapse() {
    for (int quietMillis : List.of(5000, 10_000, 20_000, 40_000, 40_000)) {
      write(2100);
      pass(quietMillis - 100);
      assertTrue(disk.isStalled());
      pass(100);
      assertFalse(disk.isStalled());
    }
  }
}
