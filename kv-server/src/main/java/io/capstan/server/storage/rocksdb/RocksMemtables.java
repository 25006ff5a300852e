package io.capstan.server.storage.rocksdb;

import io.capstan.server.storage.RowStore.KeyRange;
import io.capstan.server.storage.StoreException;
import org.rocksdb.Range;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.Slice;

/** The memtables of an open database. */
record RocksMemtables(RocksDB db) implements WriteTotals.Memtables {
  @Override
  public long entries(KeyRange range) {
    try (Slice start = new Slice(range.from());
        Slice end = new Slice(range.to())) {
      return db.getApproximateMemTableStats(new Range(start, end)).count;
    }
  }

  @Override
  public long flushedSequence() {
    try {
      long entries =
          db.getLongProperty("rocksdb.num-entries-active-mem-table")
              + db.getLongProperty("rocksdb.num-entries-imm-mem-tables");
      return db.getLatestSequenceNumber() - entries;
    } catch (RocksDBException e) {
      throw new StoreException("cannot read the size of the memtables", e);
    }
  }
}
