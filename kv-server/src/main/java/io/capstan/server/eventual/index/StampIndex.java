package io.capstan.server.eventual.index;

import com.google.protobuf.ByteString;
import io.capstan.server.core.Row;
import io.capstan.server.eventual.merkle.SliceSum;
import io.capstan.server.storage.CorruptRowException;
import io.capstan.server.storage.EncodedRow;
import io.capstan.server.storage.RowCodec;
import io.capstan.server.storage.RowKey.Kind;
import io.capstan.server.storage.RowStore;
import io.capstan.server.storage.RowStore.Batch;
import io.capstan.server.storage.RowStore.KeyRange;
import io.capstan.server.storage.RowStore.PageLimit;
import io.capstan.server.storage.RowStore.View;
import io.capstan.server.storage.StoreException;
import io.capstan.util.Sha256;
import java.nio.ByteBuffer;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The stamps and hashes of large values, with which a put replaces a row without reading it. The
 * index is much smaller than the rows, so it stays in memory when they do not.
 *
 * <p>Its invariant is the opposite of the other indexes': an entry may be missing, but one that
 * exists describes the stored row exactly. An entry is encoded as its row, with the hash (16 bytes)
 * and the value's length (4) in place of the value. Stateless.
 */
public final class StampIndex {
  /** Below this size, an entry would not be much smaller than its row. Part of the disk format. */
  public static final int VALUE_BYTES_MIN = 768;

  static final KeyRange ALL = IndexKeys.all(Kind.STAMP_INDEX, Kind.STAMP_INDEX);

  private static final int PAYLOAD_BYTES = 2 * Long.BYTES + Integer.BYTES;

  /**
   * The metadata of a stored row, which suffices to replace it.
   *
   * @param header the row without its value
   * @param sum the row's contribution to its Merkle tree
   */
  public record Summary(Row header, SliceSum sum, int valueBytes) {}

  private StampIndex() {}

  /** Returns true for a large, plain value. */
  public static boolean lists(@Nullable Row row) {
    return row != null && row.flags() == 0 && row.payload().size() >= VALUE_BYTES_MIN;
  }

  /** Returns null if the entry is missing or unreadable. */
  static @Nullable Summary get(RowStore store, byte[] rowKey) {
    byte[] key = withKind(Kind.STAMP_INDEX, rowKey);
    try {
      byte[] value = store.get(key);
      return value == null ? null : summaryOf(RowCodec.decode(key, value));
    } catch (CorruptRowException | StoreException unreadable) {
      return null;
    }
  }

  private static Summary summaryOf(Row entry) {
    ByteBuffer payload = entry.payload().asReadOnlyByteBuffer();
    return new Summary(
        withPayload(entry, ByteString.EMPTY),
        new SliceSum(1, payload.getLong(), payload.getLong()),
        payload.getInt());
  }

  static void put(Batch batch, byte[] rowKey, EncodedRow row) {
    batch.put(withKind(Kind.STAMP_INDEX, rowKey), encode(rowKey, row));
  }

  static byte[] encode(byte[] rowKey, EncodedRow stored) {
    SliceSum sum = SliceSum.EMPTY.plus(rowKey, stored.value(), Sha256.begin());
    ByteBuffer payload =
        ByteBuffer.allocate(PAYLOAD_BYTES)
            .putLong(sum.high())
            .putLong(sum.low())
            .putInt(stored.row().payload().size());
    return RowCodec.encode(
        withKind(Kind.STAMP_INDEX, rowKey),
        withPayload(stored.row(), ByteString.copyFrom(payload.array())));
  }

  static void remove(Batch batch, byte[] rowKey) {
    batch.delete(withKind(Kind.STAMP_INDEX, rowKey), PAYLOAD_BYTES);
  }

  /** Removes the entries of the rows in a range, which may include keys of other kinds. */
  static void removeRowsIn(RowStore store, KeyRange range) {
    if (KeyRange.of(Kind.ROW).overlapsAny(List.of(range))) {
      store.write(
          new Batch().deleteRange(bound(range.from(), ALL.from()), bound(range.to(), ALL.to())));
    }
  }

  private static byte[] bound(byte[] key, byte[] outsideRows) {
    return Kind.ROW.isKindOf(key) ? withKind(Kind.STAMP_INDEX, key) : outsideRows;
  }

  static Batch clear(Batch batch) {
    return batch.deleteRange(ALL.from(), ALL.to());
  }

  static boolean isEmpty(View view) {
    return view.scan(ALL.from(), ALL.to(), PageLimit.FIRST).isEmpty();
  }

  /** Converts between the key of a row and that of its entry. */
  static byte[] withKind(Kind kind, byte[] key) {
    byte[] converted = key.clone();
    converted[0] = kind.number();
    return converted;
  }

  private static Row withPayload(Row row, ByteString payload) {
    return new Row(row.flags(), row.expiryMillis(), row.version(), payload);
  }
}
