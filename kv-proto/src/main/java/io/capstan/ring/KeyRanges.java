package io.capstan.ring;

import com.google.protobuf.ByteString;
import io.capstan.v1.KeyRange;
import java.util.Comparator;

/** Static utility methods for key ranges. */
public final class KeyRanges {
  /** The unsigned lexicographic order of keys. */
  public static final Comparator<ByteString> ORDER = ByteString.unsignedLexicographicalComparator();

  public static final KeyRange ALL = KeyRange.getDefaultInstance();

  private static final ByteString ZERO = ByteString.copyFrom(new byte[1]);

  private KeyRanges() {}

  public static KeyRange one(ByteString key) {
    return KeyRange.newBuilder().setStart(key).setEnd(successor(key)).build();
  }

  /** Returns the range of all keys that start with the prefix. */
  public static KeyRange prefix(ByteString prefix) {
    return KeyRange.newBuilder().setStart(prefix).setEnd(prefixEnd(prefix)).build();
  }

  /** Returns the keys of a scan: those with the prefix, between bounds that may be empty. */
  public static KeyRange of(ByteString prefix, ByteString start, ByteString end) {
    ByteString afterPrefix = prefixEnd(prefix);
    boolean endsEarlier =
        afterPrefix.isEmpty() || (!end.isEmpty() && ORDER.compare(end, afterPrefix) < 0);
    return KeyRange.newBuilder()
        .setStart(ORDER.compare(start, prefix) > 0 ? start : prefix)
        .setEnd(endsEarlier ? end : afterPrefix)
        .build();
  }

  /** Returns the smallest key that is greater than the given key. */
  public static ByteString successor(ByteString key) {
    return key.concat(ZERO);
  }

  /** Returns the smallest key above all keys with the prefix, or empty if there is none. */
  public static ByteString prefixEnd(ByteString prefix) {
    int last = prefix.size() - 1;
    while (last >= 0 && prefix.byteAt(last) == (byte) 0xFF) {
      last--;
    }
    byte[] end = prefix.substring(0, last + 1).toByteArray();
    if (last >= 0) {
      end[last]++;
    }
    return ByteString.copyFrom(end);
  }

  /** Returns true if the range contains only its start key. */
  public static boolean isOne(KeyRange range) {
    ByteString end = range.getEnd();
    int size = range.getStart().size();
    return end.size() == size + 1 && end.byteAt(size) == 0 && end.startsWith(range.getStart());
  }

  public static boolean contains(KeyRange range, ByteString key) {
    return ORDER.compare(key, range.getStart()) >= 0
        && (range.getEnd().isEmpty() || ORDER.compare(key, range.getEnd()) < 0);
  }
}
