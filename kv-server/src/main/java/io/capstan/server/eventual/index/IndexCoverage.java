package io.capstan.server.eventual.index;

import com.google.protobuf.ByteString;
import io.capstan.server.eventual.merkle.KeyspaceSlice;
import io.capstan.server.storage.RowKey;
import io.capstan.server.storage.RowKey.Kind;
import io.capstan.server.storage.RowStore.Batch;
import io.capstan.server.storage.RowStore.View;
import java.util.BitSet;
import java.util.List;

/**
 * The stored record of which slices are indexed. Once a store is <em>enabled</em>, all are, except
 * those listed for their keyspace, so a new keyspace needs no record. Readers take it from the same
 * snapshot as the entries, so a crash or a reopened store cannot make the two disagree.
 */
final class IndexCoverage {
  private static final byte[] ENABLED = key(0, 0);

  private IndexCoverage() {}

  static boolean isEnabled(View view) {
    return view.get(ENABLED) != null;
  }

  static Batch enable(Batch batch) {
    return batch.put(ENABLED, IndexKeys.NO_VALUE);
  }

  static Batch disable(Batch batch) {
    return batch.delete(ENABLED);
  }

  /** Returns true if every row of the slices has its entries. */
  static boolean includes(View view, int keyspace, List<Integer> slices) {
    if (!isEnabled(view)) {
      return false;
    }
    BitSet unindexed = unindexed(view, keyspace);
    return unindexed.isEmpty() || slices.stream().noneMatch(unindexed::get);
  }

  /** Lists the slices [from, to) as unindexed, and records their builds. */
  static void exclude(View view, Batch batch, int keyspace, int from, int to) {
    BitSet unindexed = unindexed(view, keyspace);
    for (int slice = from; slice < to; slice++) {
      unindexed.set(slice);
      IndexJob.build(new KeyspaceSlice(keyspace, slice)).restart(batch);
    }
    batch.put(key(keyspace, 1), unindexed.toByteArray());
  }

  static void include(View view, Batch batch, KeyspaceSlice slice) {
    BitSet unindexed = unindexed(view, slice.keyspaceIncarnation());
    unindexed.clear(slice.slice());
    byte[] key = key(slice.keyspaceIncarnation(), 1);
    if (unindexed.isEmpty()) {
      batch.delete(key);
    } else {
      batch.put(key, unindexed.toByteArray());
    }
  }

  private static BitSet unindexed(View view, int keyspace) {
    byte[] slices = view.get(key(keyspace, 1));
    return slices == null ? new BitSet() : BitSet.valueOf(slices);
  }

  private static byte[] key(int keyspace, int suffix) {
    return new RowKey(
            Kind.INDEX_COVERAGE, keyspace, 0, ByteString.copyFrom(new byte[] {(byte) suffix}))
        .toBytes();
  }
}
