package io.capstan.server.storage.rocksdb;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.runtime.Threads;
import io.capstan.server.storage.RowStore;
import io.capstan.server.storage.RowStore.Batch;
import io.capstan.server.storage.RowStoreContract;
import io.capstan.server.storage.StoreCorruptException;
import io.capstan.server.storage.StoreException;
import io.capstan.v1.CheckpointFile;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.rocksdb.RocksDBException;
import org.rocksdb.Status;

class RocksRowStoreTest extends RowStoreContract {
  @TempDir Path temporary;
  private RocksRowStore store;
  private RocksRowStore recovered;

  @BeforeEach
  void open() {
    store = RocksRowStore.open(directory(), RocksOptions.STRONG);
    recovered = store;
  }

  @AfterEach
  void close() {
    recovered.close();
    store.close();
  }

  @Override
  protected RowStore store() {
    return store;
  }

  @Override
  protected RowStore afterCrash() {
    return afterCrash(RocksOptions.STRONG);
  }

  @Test
  void diskBytesIncludesMemtables() {
    Batch rows = new Batch();
    for (int i = 0; i < 1_000; i++) {
      rows.put(b("row-" + i), new byte[1_000]);
    }
    write(rows);
    long inMemory = store.diskBytes();
    assertTrue(inMemory > 500_000 && inMemory < 2_000_000, () -> inMemory + " bytes");

    store.flush();
    long onDisk = store.diskBytes();
    assertTrue(onDisk > 0 && onDisk < inMemory, () -> onDisk + " bytes, compressed");
  }

  @Test
  void fileBytesIncludesAllOverlappingFiles() {
    SplittableRandom random = new SplittableRandom(1);
    for (int file = 0; file < 2; file++) {
      Batch rows = new Batch();
      for (int i = 0; i < 100; i++) {
        byte[] value = new byte[1_000];
        random.nextBytes(value);
        rows.put(b("row-" + i + "-" + file), value);
      }
      write(rows);
      store.flush();
    }
    assertTrue(store.fileBytes() >= 200_000, () -> store.fileBytes() + " bytes");
  }

  @Test
  void withoutAWalACrashLosesUnflushedWrites() {
    write(new Batch().put(b("a"), b("1")));

    assertNull(afterCrash().get(b("a")));
  }

  /** A stopping node interrupts its background threads before the writer's last sync. */
  @Test
  void aSyncOnAnInterruptedThreadDoesNotBreakLaterSyncs() {
    store.close();
    store = RocksRowStore.open(directory(), RocksOptions.EVENTUAL);
    Thread.currentThread().interrupt();
    try {
      store.flush();
    } finally {
      assertTrue(Thread.interrupted());
    }
    write(new Batch().put(b("a"), b("1")));
    store.flush();
    assertArrayEquals(b("1"), afterCrash(RocksOptions.EVENTUAL).get(b("a")));
  }

  @Test
  void withAWalFlushedWritesSurviveACrash() {
    store.close();
    RocksOptions logged = RocksOptions.EVENTUAL;
    store = RocksRowStore.open(temporary.resolve("logged"), logged);
    write(new Batch().put(b("a"), b("1")));
    store.flush();

    recovered =
        RocksRowStore.open(
            CrashedRocks.copy(temporary.resolve("logged"), temporary.resolve("copy")), logged);

    assertEquals("1", s(recovered.get(b("a"))));
  }

  @Test
  void aCheckpointIsIsolatedFromLaterWrites() throws IOException {
    write(new Batch().put(b("a"), b("1")).put(b("b"), b("1")));
    Path checkpoint = temporary.resolve("checkpoint");
    store.checkpoint(checkpoint);
    write(new Batch().put(b("a"), b("2")).delete(b("b")));
    store.flush();

    recovered = RocksRowStore.openCheckpoint(checkpoint);

    assertEquals("1", s(recovered.get(b("a"))));
    assertEquals("1", s(recovered.get(b("b"))));
  }

  @Test
  void anSstFileHasTheSameFingerprintInAllCheckpoints() throws IOException {
    write(new Batch().put(b("a"), b("1")));
    store.checkpoint(temporary.resolve("first"));
    write(new Batch().put(b("a"), b("2")));
    store.checkpoint(temporary.resolve("second"));

    List<CheckpointFile> first = sstFiles(temporary.resolve("first"));
    List<CheckpointFile> second = sstFiles(temporary.resolve("second"));

    assertEquals(1, first.size());
    assertEquals(2, second.size());
    assertEquals(first.get(0), second.get(0));
    assertNotEquals(second.get(0).getFingerprint(), second.get(1).getFingerprint());
  }

  private static List<CheckpointFile> sstFiles(Path checkpoint) throws IOException {
    return CheckpointFiles.list(checkpoint).stream()
        .filter(file -> !file.getFingerprint().isEmpty())
        .toList();
  }

  @Test
  void closingFlushes() {
    write(new Batch().put(b("a"), b("1")));
    store.close();

    store = RocksRowStore.open(directory(), RocksOptions.STRONG);

    assertEquals("1", get("a"));
  }

  @Test
  void aTruncatedSstFileIsDetectedOnOpenOrRead() throws IOException {
    Path file = flushedFile();
    try (FileChannel channel = FileChannel.open(file, StandardOpenOption.WRITE)) {
      channel.truncate(channel.size() / 2);
    }

    assertCorruptAtOpenOrRead();
  }

  @Test
  void aMissingSstFileIsDetectedOnOpenOrRead() throws IOException {
    Files.delete(flushedFile());

    assertCorruptAtOpenOrRead();
  }

  @Test
  void aBitFlipInADataBlockIsDetectedOnOpenOrRead() throws IOException {
    Path file = flushedFile();
    CrashedRocks.flipAt(file, 20);

    assertCorruptAtOpenOrRead();
  }

  /** RocksDB refuses all writes after a background compaction fails to read a file. */
  @Test
  void aReopenedStoreAcceptsWritesDespiteACorruptFile() throws IOException {
    Path logged = temporary.resolve("logged");
    RocksOptions small = new RocksOptions(64 << 10, 2, 1 << 20, true);
    for (int file = 0; file < 3; file++) {
      try (RocksRowStore rows = RocksRowStore.open(logged, small)) {
        for (int i = 0; i < 100; i++) {
          rows.write(new Batch().put(b("key " + i), b("value " + file + " of " + i)));
        }
      }
    }
    RocksRowStore.open(logged, small).close(); // flushes the WAL to an SST file
    Path corrupt =
        CrashedRocks.files(logged).stream()
            .filter(file -> file.toString().endsWith(".sst"))
            .findFirst()
            .orElseThrow();
    CrashedRocks.flipAt(corrupt, 20);

    try (RocksRowStore rows = RocksRowStore.open(logged, small)) {
      assertThrows(StoreCorruptException.class, () -> writeMegabytes(rows));
      rows.reopen();
      writeMegabytes(rows);
      assertEquals("value", s(rows.get(b("last"))));
    }
  }

  /** The inputs are the errors with which RocksDB refuses writes after a failed compaction. */
  @ParameterizedTest
  @CsvSource({
    "Corruption, None, block checksum mismatch, true",
    "IOError, None, While pread offset 0 len 720: /d/000009.sst: Input/output error, true",
    "IOError, NoSpace, While appending to file: /d/000012.sst: No space left on device, false",
    "IOError, None, While open a file for appending: /d/000012.sst: Too many open files, false",
    "IOError, None, While fsync: /d/000012.sst: Input/output error, false",
  })
  void onlyChecksumAndReadErrorsCountAsAnUnreadableFile(
      Status.Code code, Status.SubCode subCode, String state, boolean corrupt) {
    RocksDBException failure = new RocksDBException(state, new Status(code, subCode, state));
    assertEquals(corrupt, OpenRocks.isUnreadableFile(failure));
  }

  private static void writeMegabytes(RocksRowStore rows) {
    byte[] value = new byte[1000];
    for (int i = 0; i < 4000; i++) {
      rows.write(new Batch().put(b("key " + i), value));
    }
    rows.write(new Batch().put(b("last"), b("value")));
    rows.flush();
  }

  @Test
  void aDirectoryThatCannotBeMadeIsNotCorruption() throws IOException {
    Path file = Files.createFile(temporary.resolve("file"));

    StoreException failure =
        assertThrows(
            StoreException.class,
            () -> RocksRowStore.open(file.resolve("store"), RocksOptions.STRONG));

    assertEquals(StoreException.class, failure.getClass());
  }

  @Test
  void closingFailsConcurrentReadersWithoutCrashingTheJvm() throws Exception {
    write(new Batch().put(b("a"), b("1")));
    CountDownLatch reading = new CountDownLatch(2);
    AtomicReference<Throwable> ends = new AtomicReference<>();
    Runnable reader = () -> readUntilRefused(reading, ends);
    Thread first = Threads.start("reader-1", reader);
    Thread second = Threads.start("reader-2", reader);
    reading.await();

    store.close();
    first.join();
    second.join();

    assertInstanceOf(IllegalStateException.class, ends.get());
  }

  private void readUntilRefused(CountDownLatch reading, AtomicReference<Throwable> end) {
    try {
      while (true) {
        try (RowStore.View view = store.snapshot()) {
          assertEquals("1", s(view.get(b("a"))));
          assertEquals(1, view.scan(b("a"), b("b"), RowStore.PageLimit.FIRST).size());
        }
        assertEquals("1", get("a"));
        reading.countDown();
      }
    } catch (Throwable e) {
      end.accumulateAndGet(e, (was, now) -> was instanceof AssertionError ? was : now);
    }
  }

  private void assertCorruptAtOpenOrRead() {
    StoreCorruptException failure =
        assertThrows(
            StoreCorruptException.class,
            () -> {
              store = RocksRowStore.open(directory(), RocksOptions.STRONG);
              get("a");
            });

    assertTrue(failure.toString().contains(directory().toString()), failure.toString());
    assertTrue(failure.toString().contains("A node is lost"), failure.toString());
  }

  private Path flushedFile() throws IOException {
    write(new Batch().put(b("a"), b("some value")));
    store.close();
    return CrashedRocks.files(directory()).stream()
        .filter(file -> file.toString().endsWith(".sst"))
        .findFirst()
        .orElseThrow();
  }

  private RocksRowStore afterCrash(RocksOptions options) {
    recovered =
        RocksRowStore.open(CrashedRocks.copy(directory(), temporary.resolve("copy")), options);
    return recovered;
  }

  private Path directory() {
    return temporary.resolve("store");
  }
}
