package io.capstan.server.storage.rocksdb;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.server.storage.RowStore;
import io.capstan.server.testing.Await;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.rocksdb.MutableColumnFamilyOptions;

class SharedRocksTest {
  private static final int MIB = 1 << 20;
  private static final int ROWS = 1000;

  private final SharedRocks shared = new SharedRocks(MIB, true);
  @TempDir Path directory;

  @Test
  void twoStoresStayWithinOneCacheWhichOutlivesEither() {
    try (RocksRowStore first = open("first", false)) {
      try (RocksRowStore second = open("second", false)) {
        fillAndRead(first);
        fillAndRead(second);
        assertEquals(MIB, (double) shared.memoryBytes(), MIB / 4.0);
        assertEquals(1, shared.levelZeroFiles());
      }
      long misses = shared.cacheMisses();
      assertTrue(misses >= ROWS / 2 && misses < shared.cacheLookups());
      fillAndRead(first);
      assertTrue(shared.cacheMisses() > misses);
    }
    assertEquals(0, shared.memoryBytes());
    assertTrue(shared.cacheMisses() >= ROWS / 2);
  }

  @Test
  void aCompactionBacklogIsReportedAsAStall() {
    try (RocksRowStore store = open("rows", false)) {
      fillAndRead(store);
      fillAndRead(store);
      assertFalse(shared.isStalled());
      var strict =
          MutableColumnFamilyOptions.builder()
              .setLevel0FileNumCompactionTrigger(1)
              .setLevel0SlowdownWritesTrigger(1)
              .build();
      store.runWhileOpen(open -> {
        open.db().pauseBackgroundWork();
        try {
          open.db().setOptions(strict);
          assertTrue(shared.isStalled());
          assertTrue(shared.compactionDebtBytes() > 0);
          Await.until(
              "a write is delayed",
              () -> {
                store.write(new RowStore.Batch().put(key(0), new byte[MIB]));
                return shared.stallNanos() > 0;
              });
        } finally {
          open.db().continueBackgroundWork();
        }
      });
      Await.until(
          "the backlog is compacted", () -> !shared.isStalled() && shared.compactedBytes() > 0);
    }
  }

  @Test
  void eachSyncOfTheLogIsTimed() {
    List<Long> syncs = new ArrayList<>();
    shared.onSync(syncs::add);
    try (RocksRowStore store = open("rows", true)) {
      fillAndRead(store);
      assertEquals(1, syncs.size());
    }
  }

  private RocksRowStore open(String name, boolean logged) {
    return RocksRowStore.open(
        directory.resolve(name), new RocksOptions(8 * MIB, 2, shared, logged, false, 64 * MIB, 1));
  }

  private static void fillAndRead(RowStore store) {
    RowStore.Batch batch = new RowStore.Batch();
    IntStream.range(0, ROWS).forEach(i -> batch.put(key(i), new byte[2000]));
    store.write(batch);
    store.flush();
    IntStream.range(0, ROWS).forEach(i -> store.get(key(i)));
  }

  private static byte[] key(int i) {
    return new byte[] {1, (byte) (i >> 8), (byte) i};
  }
}
