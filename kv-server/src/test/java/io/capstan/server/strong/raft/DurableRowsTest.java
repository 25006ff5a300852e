package io.capstan.server.strong.raft;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.server.core.Commands;
import io.capstan.server.log.LogPosition;
import io.capstan.server.storage.RowStore;
import io.capstan.server.storage.cache.BoundedRowCache;
import io.capstan.server.storage.cache.CachedRowStore;
import io.capstan.server.storage.rocksdb.RocksOptions;
import io.capstan.server.storage.rocksdb.RocksRowStore;
import io.capstan.server.strong.apply.Replica;
import io.capstan.server.strong.log.LogSize;
import io.capstan.server.testing.Await;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class DurableRowsTest {
  private static final int VALUE_BYTES = 200_000;
  @TempDir Path directory;

  @Test
  void thePositionFollowsTheFlushOfAFullMemtable() {
    try (RowStore store = open()) {
      Replica replica = new Replica(store);
      DurableRows rows = new DurableRows(replica.applier);
      put(replica, rows, 2);
      assertFalse(rows.refresh());

      put(replica, rows, 6);
      Await.until("RocksDB flushes", rows::refresh);
      long unflushed = replica.index() - rows.durable().index();
      assertTrue(unflushed > 0);
      assertEquals(new LogSize(unflushed * VALUE_BYTES, unflushed), rows.inMemory());
    }
  }

  @Test
  void theRowsOfAReopenedGroupAreNotDurableUntilTheyAreFlushed() {
    try (RowStore store = open()) {
      new Replica(store).apply(Commands.openSession());
      Replica reopened = new Replica(store);
      DurableRows rows = new DurableRows(reopened.applier);
      rows.begin(reopened.applier.recorded());
      assertFalse(rows.refresh());
      assertEquals(LogPosition.NOTHING, rows.durable());

      store.flush();
      assertTrue(rows.refresh());
      assertEquals(reopened.applier.recorded(), rows.durable());
    }
  }

  private RowStore open() {
    RocksOptions small = new RocksOptions(1 << 20, 2, 1 << 20, false);
    return new CachedRowStore(
        RocksRowStore.open(directory.resolve("rows"), small), new BoundedRowCache(1 << 20));
  }

  private static void put(Replica replica, DurableRows rows, int count) {
    for (int i = 0; i < count; i++) {
      replica.apply(Commands.in(Replica.KEYSPACE, Commands.put("k", "v".repeat(VALUE_BYTES))));
      rows.applied(VALUE_BYTES);
    }
  }
}
