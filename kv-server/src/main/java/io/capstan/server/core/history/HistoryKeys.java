package io.capstan.server.core.history;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.capstan.ring.KeyRanges;
import io.capstan.v1.KeyRange;
import io.capstan.v1.Position;
import java.nio.ByteBuffer;

/**
 * The on-disk key layout of history records, which must never change. Numbers are big-endian. A
 * position is a revision (8 bytes) followed by the index of a change within it (4 bytes).
 *
 * <ul>
 *   <li>{@code 0}: the HistoryHead
 *   <li>{@code 1 key}: the current RowState
 *   <li>{@code 2 revision key}: the ValueRecord written by that revision
 *   <li>{@code 3 position}: a ChangeRecord
 *   <li>{@code 4 escapedKey 0 0 position}: a ChangeRecord with only the previous row, which indexes
 *       changes by key, except for most puts that are the first change of their revision
 *   <li>{@code 5 lease}: a LeaseRecord
 *   <li>{@code 6 end lease}: an EmptyRecord, which indexes leases by expiry
 *   <li>{@code 7 lease key}: an EmptyRecord, which indexes rows by lease
 * </ul>
 *
 * <p>In an escaped key, each zero byte is followed by a 1, which preserves key order.
 */
final class HistoryKeys {
  static final ByteString HEAD = kind(0);
  static final ByteString CHANGES_END = kind(4);
  static final ByteString LEASES_END = kind(6);
  static final ByteString LEASE_ENDS_END = kind(7);

  private static final ByteString ROW = kind(1);
  private static final ByteString VALUE = kind(2);
  private static final ByteString CHANGE = kind(3);
  private static final ByteString BY_KEY = kind(4);
  private static final ByteString LEASE = kind(5);
  private static final ByteString LEASE_END = kind(6);
  private static final ByteString LEASED = kind(7);
  private static final int POSITION_BYTES = Long.BYTES + Integer.BYTES;

  private HistoryKeys() {}

  static ByteString row(ByteString key) {
    return ROW.concat(key);
  }

  static ByteString rowsEnd(KeyRange keys) {
    return keys.getEnd().isEmpty() ? VALUE : row(keys.getEnd());
  }

  static ByteString keyOfRow(ByteString row) {
    return row.substring(1);
  }

  static ByteString value(long revision, ByteString key) {
    ByteBuffer fields = allocate(VALUE, Long.BYTES + key.size()).putLong(revision);
    key.copyTo(fields);
    return wrap(fields);
  }

  static ByteString change(Position position) {
    return endWith(allocate(CHANGE, POSITION_BYTES), position);
  }

  static Position positionOfChange(ByteString change) {
    ByteBuffer fields = change.substring(1).asReadOnlyByteBuffer();
    return position(fields.getLong(), fields.getInt());
  }

  static Position position(long revision, int change) {
    return Position.newBuilder().setRevision(revision).setChange(change).build();
  }

  /** Returns the prefix shared by all changes of a key. */
  static ByteString changesOf(ByteString key) {
    return wrap(escape(key, 0));
  }

  static ByteString changeOf(ByteString key, Position position) {
    return endWith(escape(key, POSITION_BYTES), position);
  }

  /** Returns a buffer with the prefix of a key's changes, and room for a suffix. */
  private static ByteBuffer escape(ByteString key, int suffixBytes) {
    byte[] bytes = key.toByteArray();
    int zeros = 0;
    for (byte next : bytes) {
      zeros += next == 0 ? 1 : 0;
    }
    ByteBuffer escaped = allocate(BY_KEY, bytes.length + zeros + Short.BYTES + suffixBytes);
    for (byte next : bytes) {
      escaped.put(next);
      if (next == 0) {
        escaped.put((byte) 1);
      }
    }
    return escaped.putShort((short) 0);
  }

  static ByteString changesByKeyEnd(KeyRange keys) {
    return keys.getEnd().isEmpty() ? LEASE : changesOf(keys.getEnd());
  }

  /** Extracts the user key from a result of {@link #changeOf}. */
  static ByteString keyOfChange(ByteString changeOf) {
    ByteString escaped = changeOf.substring(1, changeOf.size() - POSITION_BYTES - 2);
    ByteString.Output key = ByteString.newOutput(escaped.size());
    for (int at = 0; at < escaped.size(); at += escaped.byteAt(at) == 0 ? 2 : 1) {
      key.write(escaped.byteAt(at));
    }
    return key.toByteString();
  }

  static ByteString lease(long id) {
    return LEASE.concat(number(id));
  }

  static ByteString leaseEnd(long endMillis, long id) {
    return LEASE_END.concat(number(endMillis)).concat(number(id));
  }

  /** Extracts the lease id from a result of {@link #lease} or {@link #leaseEnd}. */
  static long leaseOf(ByteString key) {
    return key.substring(key.size() - Long.BYTES).asReadOnlyByteBuffer().getLong();
  }

  static ByteString leased(long id, ByteString key) {
    return LEASED.concat(number(id)).concat(key);
  }

  static ByteString leasedEnd(long id) {
    return KeyRanges.prefixEnd(leased(id, ByteString.EMPTY));
  }

  static ByteString keyOfLeased(ByteString leased) {
    return leased.substring(1 + Long.BYTES);
  }

  private static ByteString kind(int number) {
    return ByteString.copyFrom(new byte[] {(byte) number});
  }

  private static ByteString number(long number) {
    return wrap(ByteBuffer.allocate(Long.BYTES).putLong(number));
  }

  private static ByteBuffer allocate(ByteString kind, int bytes) {
    return ByteBuffer.allocate(1 + bytes).put(kind.byteAt(0));
  }

  private static ByteString endWith(ByteBuffer fields, Position position) {
    return wrap(fields.putLong(position.getRevision()).putInt(position.getChange()));
  }

  private static ByteString wrap(ByteBuffer fields) {
    return UnsafeByteOperations.unsafeWrap(fields.array(), fields.arrayOffset(), fields.position());
  }
}
