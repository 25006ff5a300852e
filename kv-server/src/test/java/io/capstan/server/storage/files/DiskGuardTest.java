package io.capstan.server.storage.files;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.runtime.Threads;
import io.capstan.server.testing.Await;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class DiskGuardTest {
  private static final long TOTAL = 10_000;

  private final FakeDisk disk = new FakeDisk(TOTAL);
  private final ManualScheduler scheduler = new ManualScheduler();
  private long nanos;

  @AfterEach
  void shutDown() {
    scheduler.shutdownNow();
  }

  @Test
  void writesStopBelowTheReserveAndResumeWithHysteresis() {
    DiskGuard guard = guard();
    assertAt(guard, 500, true);
    assertAt(guard, 499, false);
    assertAt(guard, 550, false);
    assertAt(guard, 600, false);
    assertAt(guard, 601, true);
    assertAt(guard, 550, true);
    assertAt(guard, 499, false);
  }

  @Test
  void aDiskThatIsFullAtStartIsNoticedBeforeTheFirstInterval() {
    disk.free(100);
    assertFalse(guard().writesAllowed());
  }

  @Test
  void writesAllowedChangesOnlyAfterACheck() {
    DiskGuard guard = guard();
    disk.free(0);
    assertTrue(guard.writesAllowed());
    scheduler.tick();
    assertFalse(guard.writesAllowed());
  }

  @Test
  void aWriteMeasuresTheDiskOncePerIntervalWithoutTheTimer() {
    DiskGuard guard = guard();
    disk.free(0);
    nanos += Duration.ofSeconds(1).toNanos();
    assertFalse(guard.admitsWrite());
    disk.free(TOTAL);
    assertFalse(guard.admitsWrite());
    nanos += Duration.ofSeconds(1).toNanos();
    assertTrue(guard.admitsWrite());
  }

  @Test
  void aWriteDoesNotWaitForAHungMeasurement() {
    DiskGuard guard = guard();
    var admitted = new CompletableFuture<Boolean>();
    nanos += Duration.ofSeconds(1).toNanos();
    disk.duringMeasurement(() -> {
      Threads.start("writer", () -> admitted.complete(guard.admitsWrite()));
      Await.result(admitted);
    });

    scheduler.tick();

    assertTrue(admitted.getNow(false));
  }

  @Test
  void aFailedMeasurementKeepsThePreviousState() {
    DiskGuard guard = guard();
    assertAt(guard, 400, false);
    disk.free(TOTAL);
    disk.breakDown();
    scheduler.tick();
    assertFalse(guard.writesAllowed());
    assertEquals(400, guard.usableBytes());
  }

  @Test
  void aDiskOfManyExabytesDoesNotOverflow() {
    FakeDisk huge = new FakeDisk(Long.MAX_VALUE);
    huge.free(Long.MAX_VALUE / 25);
    assertFalse(guard(huge).writesAllowed());
  }

  @Test
  void aDiskWithoutASizeIsNotFull() {
    assertTrue(guard(new FakeDisk(0)).writesAllowed());
  }

  @Test
  void theRefusalReportsFreeSpaceAndTheReserve() {
    DiskGuard guard = guard();
    assertAt(guard, 12, false);
    assertEquals(TOTAL, guard.totalBytes());
    assertEquals(
        "the disk of this node has 12 of 10000 bytes free, below the reserve of 500; free some"
            + " space",
        guard.refusal());
  }

  @Test
  void theByteReserveAppliesIfItExceedsThePercentage() {
    DiskGuard guard = guard(disk, new DiskReserve(5, 2000));
    assertAt(guard, 2000, true);
    assertAt(guard, 1999, false);
    assertAt(guard, 2101, true);
  }

  @Test
  void theReserveIsCappedAtAQuarterOfTheDisk() {
    DiskGuard guard = guard(disk, new DiskReserve(5, 10 * TOTAL));
    assertAt(guard, 2500, true);
    assertAt(guard, 2499, false);
  }

  @Test
  void aClosedGuardStopsChecking() {
    DiskGuard guard = guard();
    guard.close();
    assertAt(guard, 0, true);
  }

  private void assertAt(DiskGuard guard, long freeBytes, boolean allowed) {
    disk.free(freeBytes);
    scheduler.tick();
    assertEquals(allowed, guard.writesAllowed(), () -> "with " + freeBytes + " bytes free");
  }

  private DiskGuard guard() {
    return guard(disk);
  }

  private DiskGuard guard(FakeDisk watched) {
    return guard(watched, new DiskReserve(5, 0));
  }

  private DiskGuard guard(FakeDisk watched, DiskReserve reserve) {
    return new DiskGuard(
        watched, Path.of("any"), reserve, Duration.ofSeconds(1), () -> nanos, scheduler);
  }
}
