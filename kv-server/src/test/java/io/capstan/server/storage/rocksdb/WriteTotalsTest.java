package io.capstan.server.storage.rocksdb;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.protobuf.ByteString;
import io.capstan.server.storage.RowKey;
import io.capstan.server.storage.RowStore.Change;
import io.capstan.server.storage.RowStore.KeyRange;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;

final class WriteTotalsTest {
  /** Memtables whose sample has missed every entry. */
  private record Missed(long flushedSequence) implements WriteTotals.Memtables {
    @Override
    public long entries(KeyRange range) {
      return 0;
    }
  }

  @Test
  void aLargeValueThatTheSampleMissesCountsUntilItIsFlushed() {
    byte[] key = new RowKey(RowKey.Kind.ROW, 7, 3, ByteString.copyFromUtf8("k")).toBytes();
    var batch = new WriteTotals.OfBatch();
    batch.add(new Change.Put(key, new byte[1_000_000]));
    var totals = new WriteTotals();
    totals.add(batch, () -> 10);
    var section =
        new KeyRange(
            new RowKey(RowKey.Kind.ROW, 7, 0, ByteString.EMPTY).toBytes(),
            new RowKey(RowKey.Kind.ROW, 7, RowKey.SHARD_MAX, ByteString.EMPTY).toPrefixEndBytes());
    assertEquals(
        OptionalLong.of(1_000_000L + key.length), totals.memtableBytes(section, new Missed(9)));
    assertEquals(OptionalLong.of(0), totals.memtableBytes(section, new Missed(10)));
  }
}
