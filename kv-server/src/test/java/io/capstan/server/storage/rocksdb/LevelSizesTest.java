package io.capstan.server.storage.rocksdb;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.server.storage.RowStore;
import java.nio.file.Path;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class LevelSizesTest {
  private static final long MIB = 1 << 20;

  @ParameterizedTest
  @CsvSource({
    // memtable, compaction, live, files, base
    "64, 1600, 0, 4, 256",
    "64, 1600, 639, 4, 256",
    "64, 1600, 768, 6, 384",
    "64, 1600, 1024, 8, 512",
    "64, 1600, 100000, 8, 512",
    "128, 1600, 100000, 6, 768",
    "8, 1600, 128, 8, 256",
    "64, 100, 100000, 4, 100"
  })
  void theLevelsGrowWithTheRowsAsFarAsACompactionHasRoom(
      long memtable, long compaction, long live, int files, long base) {
    RocksOptions options =
        new RocksOptions(memtable * MIB, 2, MIB, false).compactingWithin(compaction * MIB);
    assertEquals(new LevelSizes(files, base * MIB), LevelSizes.of(options, live * MIB));
  }

  @Test
  void anOpenStoreFollowsItsSizeWhileItIsBusy(@TempDir Path directory) {
    RocksOptions options = new RocksOptions(64 << 10, 2, MIB, false);
    try (RocksRowStore store = RocksRowStore.open(directory.resolve("rows"), options)) {
      assertEquals(4, triggerAfterACheck(store));

      byte[] value = new byte[2 << 20];
      new Random(1).nextBytes(value);
      store.write(new RowStore.Batch().put(new byte[] {1}, value));
      store.flush();
      for (int check = 0; check < UpperLevels.QUIET_CHECKS; check++) {
        assertEquals(8, triggerAfterACheck(store));
      }
      assertEquals(4, triggerAfterACheck(store));

      store.write(new RowStore.Batch().put(new byte[] {2}, new byte[32 << 10]));
      assertEquals(8, triggerAfterACheck(store));
    }
  }

  private static int triggerAfterACheck(RocksRowStore store) {
    assertTrue(store.space().reclaim(false, () -> Long.MAX_VALUE));
    return new RocksProbe(store).levelZeroTrigger();
  }
}
