package io.capstan.server.eventual.merkle;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.protobuf.ByteString;
import io.capstan.runtime.Ticker;
import io.capstan.server.core.Row;
import io.capstan.server.storage.EncodedRow;
import io.capstan.server.storage.RowKey;
import io.capstan.server.storage.RowStore;
import io.capstan.server.storage.ShardKeys;
import io.capstan.version.HybridTime;
import io.capstan.version.Stamp;
import java.util.ArrayList;
import java.util.List;

/** Rows for tests of Merkle trees, written without a writer's thread. */
final class TreeRows {
  private TreeRows() {}

  static ByteString key(int number) {
    return ByteString.copyFromUtf8("k" + number);
  }

  /** Inserts the rows with the numbers in [from, to). Every tenth is a tombstone. */
  static void insert(MerkleTrees trees, KeyspaceSlice slice, int from, int to) {
    RowStore.Batch batch = new RowStore.Batch();
    List<MerkleTrees.Change> changes = new ArrayList<>();
    for (int number = from; number < to; number++) {
      RowKey key = new ShardKeys(slice.slice()).row(slice.keyspaceIncarnation(), key(number));
      Stamp stamp = new Stamp(HybridTime.ofMillis(1 + number), 0, 0, 0);
      EncodedRow row =
          EncodedRow.encode(
              key.toBytes(), number % 10 == 0 ? Row.tombstone(stamp) : Row.of(stamp, key(number)));
      batch.put(key.toBytes(), row.value());
      changes.add(new MerkleTrees.Change(key, null, row));
    }
    trees.write(batch, changes);
  }

  /** Compares a slice's tree, with all its leaves, to one built by a scan. */
  static void assertMatchesStore(MerkleTrees trees, RowStore store, KeyspaceSlice slice) {
    MerkleTree actual = trees.of(slice);
    MerkleTree scanned = new MerkleTrees(store, Ticker.system()).of(slice);
    scanned.foldTo(actual.bits());
    MerkleRequest leaves = new MerkleRequest(0, 0, Subranges.ALL, actual.bits(), 12345, true);
    assertEquals(scanned.summary(), actual.summary());
    assertEquals(scanned.answer(leaves), actual.answer(leaves));
  }
}
