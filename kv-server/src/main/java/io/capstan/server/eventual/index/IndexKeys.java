package io.capstan.server.eventual.index;

import com.google.protobuf.ByteString;
import io.capstan.ring.Token;
import io.capstan.server.eventual.merkle.KeyspaceSlice;
import io.capstan.server.storage.RowKey;
import io.capstan.server.storage.RowKey.Kind;
import io.capstan.server.storage.RowStore.Entry;
import io.capstan.server.storage.RowStore.KeyRange;
import java.nio.ByteBuffer;

/** The on-disk layout of index entries, which must never change. Pure. */
final class IndexKeys {
  static final byte[] NO_VALUE = {};

  /** The depth of the subranges in the leaf index, which no Merkle tree may exceed. */
  private static final int SUBRANGE_BITS = 24;

  private static final int SUBRANGE_BYTES = SUBRANGE_BITS / Byte.SIZE;

  private IndexKeys() {}

  static byte[] due(RowKey row, Due due, long millis) {
    return start(Kind.DUE_INDEX, row, row.shard(), 1 + Long.BYTES)
        .put(due.number())
        .putLong(Math.max(0, millis))
        .array();
  }

  static long millisOfDue(byte[] entry) {
    return ByteBuffer.wrap(entry).getLong(RowKey.PREFIX_BYTES + 1);
  }

  static byte[] leaf(RowKey row) {
    return leaf(row, Token.partOf(row.rest().toByteArray(), SUBRANGE_BITS));
  }

  private static byte[] leaf(RowKey row, int subrange) {
    return start(Kind.LEAF_INDEX, row, row.shard(), SUBRANGE_BYTES)
        .put((byte) (subrange >>> Short.SIZE))
        .putShort((short) subrange)
        .array();
  }

  /**
   * Returns the range of the leaf entries of the subranges [from, to) at a depth of {@code bits}.
   */
  static KeyRange leaves(KeyspaceSlice slice, int bits, int from, int to) {
    RowKey rows = prefix(Kind.ROW, slice);
    return new KeyRange(
        leaf(rows, from << (SUBRANGE_BITS - bits)),
        to == 1 << bits
            ? prefix(Kind.LEAF_INDEX, slice).toPrefixEndBytes()
            : leaf(rows, to << (SUBRANGE_BITS - bits)));
  }

  static byte[] ordered(RowKey row) {
    return start(Kind.KEY_INDEX, row, 0, 0).array();
  }

  /** Returns the value of a key index entry: the slice, which a CRDT's row key does not hash to. */
  static byte[] orderedValue(RowKey row) {
    return new byte[] {(byte) row.shard()};
  }

  static int sliceOfOrdered(Entry entry) {
    return Byte.toUnsignedInt(entry.value()[0]);
  }

  /** Returns the key of the row to which an entry of any index refers. */
  static RowKey rowOf(Entry entry) {
    RowKey key = RowKey.parse(entry.key());
    int keyspace = key.keyspaceIncarnation();
    if (key.kind() == Kind.KEY_INDEX) {
      return new RowKey(Kind.ROW, keyspace, sliceOfOrdered(entry), key.rest());
    }
    int infixBytes = key.kind() == Kind.LEAF_INDEX ? SUBRANGE_BYTES : 1 + Long.BYTES;
    return new RowKey(Kind.ROW, keyspace, key.shard(), key.rest().substring(infixBytes));
  }

  static RowKey prefix(Kind kind, KeyspaceSlice slice) {
    return new RowKey(kind, slice.keyspaceIncarnation(), slice.slice(), ByteString.EMPTY);
  }

  /** Returns the range of all keys from the first kind to the last. */
  static KeyRange all(Kind first, Kind last) {
    return new KeyRange(new byte[] {first.number()}, new byte[] {(byte) (last.number() + 1)});
  }

  /** Returns a key that ends with the row's user key, positioned at the unfilled infix. */
  private static ByteBuffer start(Kind kind, RowKey row, int shard, int infixBytes) {
    byte[] key = new byte[RowKey.PREFIX_BYTES + infixBytes + row.rest().size()];
    row.rest().copyTo(key, RowKey.PREFIX_BYTES + infixBytes);
    return ByteBuffer.wrap(key)
        .put(kind.number())
        .putInt(row.keyspaceIncarnation())
        .putShort((short) shard);
  }
}
