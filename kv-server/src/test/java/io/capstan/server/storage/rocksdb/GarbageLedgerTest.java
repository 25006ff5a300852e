package io.capstan.server.storage.rocksdb;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class GarbageLedgerTest {

  @Test
  void garbageDoesNotSettleBetweenBurstsOfDeletes(@TempDir Path directory) {
    GarbageLedger ledger = new GarbageLedger(directory);

    for (int burst = 0; burst < 2; burst++) {
      ledger.add(GarbageLedger.ofRow(new byte[] {1}, 1000));
      for (int call = 0; call < 3; call++) {
        assertTrue(ledger.settle(3).get(0).isGrowing());
      }
    }

    assertFalse(ledger.settle(3).get(0).isGrowing());
  }
}
