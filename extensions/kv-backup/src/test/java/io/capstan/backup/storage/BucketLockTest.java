package io.capstan.backup.storage;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.client.shell.CommandFailed;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class BucketLockTest {
  private final MemoryBucket bucket = new MemoryBucket();
  private final List<String> notices = new CopyOnWriteArrayList<>();
  private Runnable whileWaiting = () -> {};

  /** Simulated time, in which the clients' clocks are an hour ahead of the service's. */
  private final BucketLock.Time time =
      new BucketLock.Time(
          () -> TimeUnit.MILLISECONDS.toNanos(bucket.now.toEpochMilli()),
          () -> bucket.now.plus(Duration.ofHours(1)),
          this::pass);

  @TempDir private Path temporary;

  @ParameterizedTest
  @CsvSource({"DELETE,DELETE", "DELETE,READ", "READ,DELETE", "ADD,ADD", "ADD,DELETE", "DELETE,ADD"})
  void aLiveHolderExcludesOthers(LockMode held, LockMode wanted) {
    try (var holder = new BucketLock(bucket, time);
        var contender = new BucketLock(bucket, time)) {
      assertTrue(holder.acquire(held, notices::add));
      whileWaiting = holder::renew;
      IntStream.range(0, 100).forEach(i -> pass(Duration.ofSeconds(5)));

      assertFalse(contender.acquire(wanted, notices::add));
      assertThrows(CommandFailed.class, contender::requireHeld);
      holder.requireHeld();
    }
    assertEquals(Map.of(), bucket.objects);
  }

  @ParameterizedTest
  @CsvSource({"READ,READ", "READ,ADD", "ADD,READ"})
  void aReaderSharesTheLocationWithOtherReadersAndABackup(LockMode held, LockMode wanted) {
    try (var first = new BucketLock(bucket, time);
        var second = new BucketLock(bucket, time)) {
      assertTrue(first.acquire(held, notices::add));
      assertTrue(second.acquire(wanted, notices::add));
      assertEquals(List.of(), notices);
    }
  }

  @Test
  void aBackupHoldsALockThatEarlierReleasesKnow() {
    try (var lock = new BucketLock(bucket, time)) {
      assertTrue(lock.acquire(LockMode.ADD, notices::add));
      assertTrue(
          bucket.objects.keySet().stream()
              .anyMatch(name -> name.matches("locks/shared-\\p{XDigit}{16}")));
      assertTrue(lock.acquire(LockMode.DELETE, notices::add));
      assertEquals(1, bucket.objects.size());
    }
  }

  @Test
  void theLockOfAKilledProcessIsTakenOnlyAfterItExpires() {
    bucket.touch("locks/exclusive-0123456789abcdef");
    bucket.touch("locks/unrelated");
    Instant expiry = bucket.now.plus(BucketLock.EXPIRY);
    try (var lock = new BucketLock(bucket, time)) {
      assertTrue(lock.acquire(LockMode.DELETE, notices::add));
      assertFalse(bucket.now.isBefore(expiry));
    }
    assertEquals(Set.of("locks/unrelated"), bucket.objects.keySet());
  }

  @Test
  void aLapsedLeaseIsNotRenewedEvenIfTheMonotonicClockStoodStill() {
    try (var lock =
        new BucketLock(bucket, new BucketLock.Time(() -> 0, time.clock(), this::pass))) {
      assertTrue(lock.acquire(LockMode.DELETE, notices::add));
      pass(BucketLock.VALIDITY);
      lock.renew();
      assertThrows(CommandFailed.class, lock::requireHeld);
    }
  }

  @Test
  void aProcessThatWasPausedChangesNothing() throws IOException {
    bucket.touch("files/needed");
    try (var storage = new BucketStorage(bucket, temporary, notices::add, time)) {
      storage.lock(LockMode.DELETE);
      pass(BucketLock.VALIDITY);

      assertThrows(CommandFailed.class, () -> storage.delete("files/needed"));
      assertThrows(CommandFailed.class, () -> storage.write("1.backup", new byte[1]));
      assertThrows(
          CommandFailed.class, () -> storage.storeIncoming(storage.incoming(), "files/new"));
    }
    assertEquals(Set.of("files/needed"), bucket.objects.keySet());
  }

  @Test
  void workStartsOverAfterAnOutageThatOutlastsTheLease() throws IOException {
    List.of("files/reused", "files/unused").forEach(bucket::touch);
    try (var storage = new BucketStorage(bucket, temporary, notices::add, time)) {
      storage.lock(LockMode.DELETE);
      bucket.outageEnd = bucket.now.plusSeconds(100);
      // Another command may start to use a file while the lock is lost.
      var garbage = List.of("files/reused", "files/unused").iterator();

      assertTrue(
          storage.whileLocked(() -> {
            storage.delete(garbage.next());
            return true;
          }));
    }
    assertEquals(Set.of("files/reused"), bucket.objects.keySet());
  }

  @Test
  void aLastingOutageIsWaitedForOnlyOnce() throws IOException {
    try (var storage = new BucketStorage(bucket, temporary, notices::add, time)) {
      storage.lock(LockMode.DELETE);
      Instant start = bucket.now;
      bucket.outageEnd = Instant.MAX;

      assertThrows(CommandFailed.class, () -> storage.whileLocked(() -> storage.fetch("files/a")));
      assertThrows(CommandFailed.class, () -> storage.list(""));

      assertEquals(start.plus(OutageRetries.LIMIT), bucket.now);
    }
  }

  @Test
  void atMostOneConcurrentContenderAcquiresTheLock() {
    var frozen = new BucketLock.Time(time.ticker(), time.clock(), pause -> {});
    for (int round = 0; round < 50; round++) {
      List<BucketLock> locks =
          Stream.generate(() -> new BucketLock(bucket, frozen)).limit(4).toList();
      assertTrue(
          locks.parallelStream().filter(lock -> lock.acquire(LockMode.DELETE, notices::add)).count()
              <= 1);
      locks.forEach(BucketLock::close);
    }
  }

  private synchronized void pass(Duration duration) {
    Instant later = bucket.now.plus(duration);
    bucket.now = later;
    whileWaiting.run();
  }
}
