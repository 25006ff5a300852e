package io.capstan.server.storage.rocksdb;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.server.storage.RowStore;
import io.capstan.server.storage.RowStore.Batch;
import io.capstan.server.storage.Staging;
import io.capstan.server.storage.StoreCorruptException;
import io.capstan.server.storage.SyncMark;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.Arrays;
import java.util.Random;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Detection of lost synced writes in a store with a write-ahead log (WAL). */
class LostBatchesTest {
  private static final byte[] VALUE = new byte[100];
  private static final int BATCHES = 10;

  @TempDir Path temporary;
  private Path store;

  /** Creates the files of a process that was killed after syncing some batches. */
  @BeforeEach
  void crash() throws IOException {
    Path running = temporary.resolve("running");
    store = temporary.resolve("store");
    try (RocksRowStore rows = RocksRowStore.open(running, RocksOptions.EVENTUAL)) {
      for (int i = 0; i < BATCHES; i++) {
        rows.write(new Batch().put(key(i), VALUE));
        rows.flush();
      }
      CrashedRocks.copy(running, store);
      Files.copy(temporary.resolve("running.synced"), temporary.resolve("store.synced"));
    }
  }

  private static byte[] key(int i) {
    return new byte[] {1, (byte) i};
  }

  private Path log() throws IOException {
    return CrashedRocks.files(store).stream()
        .filter(file -> file.toString().endsWith(".log"))
        .findFirst()
        .orElseThrow();
  }

  private void truncate(long fromEnd) throws IOException {
    try (FileChannel log = FileChannel.open(log(), StandardOpenOption.WRITE)) {
      log.truncate(log.size() - fromEnd);
    }
  }

  private void overwrite(Path file, long at, byte... with) throws IOException {
    try (FileChannel channel = FileChannel.open(file, StandardOpenOption.WRITE)) {
      channel.write(ByteBuffer.wrap(with), at);
    }
  }

  private RocksRowStore open() {
    return RocksRowStore.open(store, RocksOptions.EVENTUAL);
  }

  private void assertLoses(int firstLost, int lastLost) {
    assertThrows(StoreCorruptException.class, this::open);
    assertThrows(StoreCorruptException.class, this::open, "a second open also fails");
    try (RocksRowStore rows = RocksRowStore.open(store, RocksOptions.EVENTUAL.salvaging())) {
      assertHas(rows, firstLost, lastLost);
    }
    try (RocksRowStore rows = open()) {
      assertHas(rows, firstLost, lastLost);
    }
  }

  private static void assertHas(RocksRowStore rows, int firstLost, int lastLost) {
    for (int i = 0; i < BATCHES; i++) {
      byte[] found = rows.get(key(i));
      if (i >= firstLost && i <= lastLost) {
        assertNull(found, "batch " + i);
      } else {
        assertArrayEquals(VALUE, found, "batch " + i);
      }
    }
  }

  private void assertIntact() {
    for (int start = 0; start < 3; start++) {
      try (RocksRowStore rows = open()) {
        assertHas(rows, BATCHES, BATCHES);
      }
    }
  }

  @Test
  void aKillAndRepeatedRestartsLoseNothing() {
    assertIntact();
  }

  @Test
  void anIncompleteUnacknowledgedRecordIsDiscarded() throws IOException {
    byte[] log = Files.readAllBytes(log());
    // Appends the start of the first record to simulate an incomplete one.
    Files.write(log(), Arrays.copyOf(log, 60), StandardOpenOption.APPEND);
    assertIntact();
  }

  @Test
  void anUnsyncedRecordTornByPowerLossIsDiscarded() throws IOException {
    byte[] torn = Arrays.copyOf(Files.readAllBytes(log()), 100);
    torn[50] ^= 1;
    Files.write(log(), torn, StandardOpenOption.APPEND);
    Files.write(log(), new byte[1000], StandardOpenOption.APPEND);
    assertIntact();
  }

  /** The store is new, so only the mark that it wrote when it opened has reached the disk. */
  @Test
  void anyMissingSectorsOfUnsyncedBatchesLeaveAPrefixOfThem() throws IOException {
    Path fresh = temporary.resolve("fresh");
    Path written = temporary.resolve("written");
    byte[] value = new byte[9000];
    Arrays.fill(value, (byte) 7);
    byte[] mark;
    try (RocksRowStore rows = RocksRowStore.open(fresh, RocksOptions.EVENTUAL)) {
      mark = Files.readAllBytes(SyncMark.file(fresh));
      for (int i = 0; i < BATCHES; i++) {
        rows.write(new Batch().put(key(i), value));
      }
      rows.flush();
      CrashedRocks.copy(fresh, written);
    }
    for (int seed = 0; seed < 8; seed++) {
      store = CrashedRocks.copy(written, temporary.resolve("torn" + seed));
      Files.write(SyncMark.file(store), mark);
      Random random = new Random(seed);
      overwrite(log(), 512L * seed * 20, new byte[512]);
      overwrite(log(), 512L * random.nextInt(170), new byte[512 << random.nextInt(4)]);
      try (RocksRowStore rows = open()) {
        for (int i = 1; i < BATCHES; i++) {
          assertTrue(rows.get(key(i)) == null || rows.get(key(i - 1)) != null, "seed " + seed);
        }
      }
    }
  }

  @Test
  void aWalTruncatedWithinASyncedRecordIsDetected() throws IOException {
    truncate(10);
    assertLoses(BATCHES - 1, BATCHES - 1);
  }

  @Test
  void aWalTruncatedAtARecordBoundaryIsDetected() throws IOException {
    truncate(log().toFile().length() / BATCHES * 3);
    assertLoses(BATCHES - 3, BATCHES - 1);
  }

  /** RocksDB skips the rest of the corrupt 32 KiB block, which here is the rest of the WAL. */
  @Test
  void corruptionInTheMiddleOfTheWalIsDetected() throws IOException {
    overwrite(log(), log().toFile().length() / BATCHES * 4 + 30, (byte) 0x55);
    assertLoses(4, BATCHES - 1);
  }

  @Test
  void corruptionOfTheLastRecordIsDetected() throws IOException {
    overwrite(log(), log().toFile().length() - 20, (byte) 0x55);
    assertLoses(BATCHES - 1, BATCHES - 1);
  }

  @Test
  void aMissingStoreIsDetected() throws IOException {
    Files.move(store, temporary.resolve("away"));
    assertLoses(0, BATCHES - 1);
  }

  @Test
  void aRollbackToOlderFilesIsDetected() throws IOException {
    Path older = CrashedRocks.copy(store, temporary.resolve("older"));
    try (RocksRowStore rows = open()) {
      rows.write(new Batch().put(new byte[] {2}, VALUE));
      rows.flush();
    }
    Files.move(store, temporary.resolve("newer"));
    Files.move(older, store, StandardCopyOption.ATOMIC_MOVE);
    assertLoses(BATCHES, BATCHES);
  }

  @Test
  void aStoreWithoutASyncMarkerOpensAndCreatesOne() throws IOException {
    Files.delete(temporary.resolve("store.synced"));
    assertIntact();
    assertTrue(Files.exists(temporary.resolve("store.synced")));
  }

  /** With a snapshot open, the file takes a sequence number after those of the log. */
  @Test
  void anIngestionDoesNotHideALostLog() throws IOException {
    Path crashed = temporary.resolve("crashed");
    try (RocksRowStore rows = open()) {
      rows.write(new Batch().put(key(BATCHES), VALUE));
      try (RowStore.View view = rows.snapshot();
          Staging staging = rows.stage()) {
        staging.add(new byte[] {2}, VALUE);
        staging.finish();
        staging.ingest();
        assertNull(view.get(new byte[] {2}));
      }
      Files.delete(store.resolve("staging"));
      CrashedRocks.copy(store, crashed);
      Files.copy(temporary.resolve("store.synced"), temporary.resolve("crashed.synced"));
    }
    store = crashed;
    for (Path file : CrashedRocks.files(store)) {
      if (file.toString().endsWith(".log")) {
        Files.write(file, new byte[0]);
      }
    }

    assertThrows(StoreCorruptException.class, () -> open().close());
  }
}
