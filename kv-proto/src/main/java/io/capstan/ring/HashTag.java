package io.capstan.ring;

import com.google.protobuf.ByteString;
import io.capstan.v1.KeyRange;
import java.util.Arrays;

/**
 * The part of a key that determines its placement in keyspaces with hash tags. The tag is the text
 * between the first opening brace and the next closing brace, as in {@code {user42}:cart}. A key
 * with no tag or an empty tag is placed by the whole key.
 */
public final class HashTag {
  private HashTag() {}

  /** Returns the key's tag, or the whole key if the tag is missing or empty. */
  public static byte[] of(byte[] key) {
    int open = indexOf(key, '{', 0);
    int close = open < 0 ? -1 : indexOf(key, '}', open + 1);
    return close > open + 1 ? Arrays.copyOfRange(key, open + 1, close) : key;
  }

  /** Returns true if every possible key of the range has the same tag. */
  static boolean isSharedBy(KeyRange keys) {
    byte[] start = keys.getStart().toByteArray();
    byte[] tag = of(start);
    if (tag.length == start.length || keys.getEnd().isEmpty()) {
      return false;
    }
    ByteString throughTag = keys.getStart().substring(0, indexOf(start, '{', 0) + tag.length + 2);
    return KeyRanges.ORDER.compare(keys.getEnd(), KeyRanges.prefixEnd(throughTag)) <= 0;
  }

  private static int indexOf(byte[] key, char wanted, int from) {
    for (int i = from; i < key.length; i++) {
      if (key[i] == wanted) {
        return i;
      }
    }
    return -1;
  }
}
