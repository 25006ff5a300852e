package io.capstan.server.core.index;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.capstan.ring.HashTag;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * The keys of a keyspace's index records in one shard. The layout must never change:
 *
 * <pre>
 *   0                                                  the IndexHead
 *   1  row key                                         a ReverseRecord
 *   2  index id (4)  0  sort key                       an IndexEntry
 *   2  index id (4)  1  tag length (4)  tag  sort key  the same, under the row's hash tag
 * </pre>
 */
public final class IndexKeys {
  public static final ByteString HEAD = ByteString.copyFrom(new byte[] {0});
  static final ByteString REVERSE_RECORDS = ByteString.copyFrom(new byte[] {1});

  private static final byte ENTRIES = 2;
  private static final byte ALL = 0;
  private static final byte TAGGED = 1;

  private IndexKeys() {}

  public static ByteString reverseRecord(ByteString rowKey) {
    return REVERSE_RECORDS.concat(rowKey);
  }

  /** Returns the prefix of all entries of an index, with and without tags. */
  static ByteString index(int id) {
    return wrap(ByteBuffer.allocate(1 + Integer.BYTES).put(ENTRIES).putInt(id));
  }

  /** Returns the prefix of the sort keys of a tag's rows or, for null, of all rows. */
  public static ByteString entries(int id, @Nullable ByteString tag) {
    int tagBytes = tag == null ? 0 : Integer.BYTES + tag.size();
    ByteBuffer prefix = ByteBuffer.allocate(2 + Integer.BYTES + tagBytes).put(ENTRIES).putInt(id);
    if (tag == null) {
      return wrap(prefix.put(ALL));
    }
    tag.copyTo(prefix.put(TAGGED).putInt(tag.size()));
    return wrap(prefix);
  }

  /** Returns the hash tag of a row's key, or null if it has none. */
  public static @Nullable ByteString tagOf(ByteString rowKey) {
    byte[] tag = HashTag.of(rowKey.toByteArray());
    return tag.length == rowKey.size() ? null : UnsafeByteOperations.unsafeWrap(tag);
  }

  private static ByteString wrap(ByteBuffer full) {
    return ByteString.copyFrom(full.flip());
  }
}
