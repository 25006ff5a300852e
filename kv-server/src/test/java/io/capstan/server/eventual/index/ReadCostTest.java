package io.capstan.server.eventual.index;

import static io.capstan.server.eventual.index.IndexedReplica.ALL_SLICES;
import static io.capstan.server.eventual.index.IndexedReplica.KEYSPACE;
import static io.capstan.server.eventual.index.IndexedReplica.TIMEOUT;
import static io.capstan.server.eventual.index.IndexedReplica.key;
import static io.capstan.server.eventual.index.IndexedReplica.scan;
import static io.capstan.server.eventual.index.IndexedReplica.stamp;
import static io.capstan.server.eventual.index.IndexedReplica.value;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.capstan.ring.Token;
import io.capstan.runtime.Randoms;
import io.capstan.server.core.Row;
import io.capstan.server.eventual.antientropy.SliceComparison;
import io.capstan.server.eventual.purge.Purge;
import io.capstan.server.eventual.purge.PurgeCheck;
import io.capstan.server.eventual.quorum.RowPage;
import io.capstan.server.storage.MemoryRowStore;
import io.capstan.server.storage.RowCodec;
import io.capstan.server.storage.RowKey;
import io.capstan.server.storage.RowStore.Batch;
import io.capstan.server.storage.ScanOrder;
import io.capstan.server.testing.Await;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The bytes that maintenance and short scans read must not grow with the stored rows. */
@Timeout(120)
class ReadCostTest {
  private static final int SLICES = 2;
  private static final int ROWS = 3_000;

  @TempDir private Path directory;

  private interface Cost {
    long bytesWith(int rows) throws Exception;
  }

  private static void assertIndependentOfSize(Cost cost) throws Exception {
    long small = cost.bytesWith(ROWS);
    long large = cost.bytesWith(10 * ROWS);
    assertTrue(large <= 1.2 * small, large + " bytes, and " + small + " with a tenth of the rows");
  }

  private IndexedReplica replica(int rows, int slices, long expiryMillis) throws IOException {
    IndexedReplica replica = new IndexedReplica(new MemoryRowStore(), directory);
    replica.index();
    Batch batch = new Batch();
    Row row = new Row(0, expiryMillis, stamp(1), ByteString.copyFrom(new byte[100]));
    for (int n = 0; n < rows; n++) {
      byte[] key = key(n, slices).toBytes();
      batch.put(key, RowCodec.encode(key, row));
      replica.writer.indexes().changed(batch, RowKey.parse(key), null, row);
    }
    replica.store.write(batch);
    replica.buildTrees(slices);
    return replica;
  }

  @Test
  void purgingAndExpiryReadOnlyTheRowsThatAreDue() throws Exception {
    assertIndependentOfSize(rows -> {
      try (IndexedReplica replica = replica(rows, SLICES, 100_000)) {
        replica.put(0, 500, SLICES, Row.tombstone(stamp(10)));
        replica.put(500, 600, SLICES, value(10, 30));
        replica.store.takeBytes();
        Purge purge = replica.collect(SLICES, 20, 60_000);
        assertEquals(500, purge.removedRows());
        assertEquals(100, purge.deletedRows());
        return replica.store.takeBytes();
      }
    });
  }

  @Test
  void theGcProofAndRepairReadOnlyTheLeavesThatDiffer() throws Exception {
    assertIndependentOfSize(rows -> {
      try (IndexedReplica here = replica(rows, SLICES, 0);
          IndexedReplica there = replica(rows, SLICES, 0)) {
        here.put(0, 100, SLICES, value(50, 0));
        here.store.takeBytes();
        PurgeCheck check = new PurgeCheck(TIMEOUT, Randoms.seeded(1), bytes -> true);
        int repaired = 0;
        for (int slice = 0; slice < SLICES; slice++) {
          assertFalse(check.areSame(KEYSPACE, slice, List.of(here.local, there.local), 60));
          repaired +=
              new SliceComparison(here.local, there.local, TIMEOUT).compare(KEYSPACE, slice);
        }
        assertEquals(100, repaired);
        here.put(0, 100, SLICES, value(70, 0));
        for (int slice = 0; slice < SLICES; slice++) {
          assertTrue(check.areSame(KEYSPACE, slice, List.of(here.local, there.local), 60));
        }
        return here.store.takeBytes();
      }
    });
  }

  @Test
  void aTombstoneThatOnlyOneReplicaHasPurgedCausesNoScan() throws Exception {
    try (IndexedReplica here = replica(ROWS, 1, 0);
        IndexedReplica there = replica(ROWS, 1, 0)) {
      here.put(0, 1, 1, Row.tombstone(stamp(10)));
      there.put(0, 1, 1, Row.tombstone(stamp(10)));
      there.collect(1, 20, 0);
      here.store.takeBytes();

      assertEquals(0, new SliceComparison(here.local, there.local, TIMEOUT).compare(KEYSPACE, 0));

      long bytes = here.store.takeBytes();
      assertTrue(bytes < 10_000, bytes + " bytes");
    }
  }

  @Test
  void aShortScanReadsLittleMoreThanItsRows() throws Exception {
    try (IndexedReplica replica = replica(ROWS, Token.SLICES, 0)) {
      for (ScanOrder order : ScanOrder.values()) {
        replica.store.takeBytes();
        RowPage page = Await.result(replica.local.page(scan(ALL_SLICES, order, 20)));

        long bytes = replica.store.takeBytes();
        assertEquals(20, page.rows().size());
        assertTrue(bytes < 2 * page.bytes(), bytes + " bytes");
      }
    }
  }
}
