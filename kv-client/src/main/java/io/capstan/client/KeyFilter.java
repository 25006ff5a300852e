package io.capstan.client;

import com.google.protobuf.ByteString;

/**
 * A subset of the keys in a {@link ScanRange}. The client applies it to each page that it receives,
 * and skips to the next key that can match before it requests another.
 */
public interface KeyFilter {
  /** Returns true if the key is in the subset. */
  boolean matches(ByteString key);

  /**
   * Returns the bound at which a scan may continue without missing a match, or empty if no match
   * remains.
   *
   * @param bound the inclusive start of the unread keys, or their exclusive end if {@code reverse}
   */
  ByteString skip(ByteString bound, boolean reverse);

  /**
   * Returns false if nearly all keys match, so that a scan need not request spare rows at first.
   */
  default boolean isSparse() {
    return true;
  }
}
