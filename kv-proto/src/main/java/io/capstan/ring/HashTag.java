package io.capstan.ring;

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

  private static int indexOf(byte[] key, char wanted, int from) {
    for (int i = from; i < key.length; i++) {
      if (key[i] == wanted) {
        return i;
      }
    }
    return -1;
  }
}
