package io.capstan.history;

import com.google.protobuf.ByteString;
import io.capstan.ring.KeyRanges;
import io.capstan.ring.SliceRanges;
import io.capstan.v1.KeyRange;
import io.capstan.v1.ReadChanges;
import io.capstan.v1.SliceRange;
import io.capstan.watch.FeedBookmarks;

/**
 * The part of a shard's changes that a request returns.
 *
 * @param slices none for a history
 * @param before whether changes include the previous row
 */
record Selection(KeyRange keys, SliceRange slices, boolean before, boolean values) {
  static Selection of(ReadChanges request) {
    return new Selection(
        request.getKeys(),
        FeedBookmarks.span(request.getFeed().getFrom()),
        request.getWantBefore(),
        !request.getFeed().getKeysOnly());
  }

  boolean covers(Selection other) {
    return (keys.equals(other.keys) || covers(other.keys))
        && SliceRanges.contains(slices, other.slices)
        && (before || !other.before)
        && (values || !other.values);
  }

  private boolean covers(KeyRange other) {
    return KeyRanges.contains(keys, other.getStart())
        && (keys.getEnd().isEmpty()
            || (!other.getEnd().isEmpty()
                && KeyRanges.ORDER.compare(other.getEnd(), keys.getEnd()) <= 0));
  }

  /**
   * Returns a selection that covers both. It grows to a common prefix and to the whole shard, so
   * that many readers widen it only a few times.
   */
  Selection widen(Selection other, SliceRange shard) {
    if (covers(other)) {
      return this;
    }
    return new Selection(
        covers(other.keys)
            ? keys
            : KeyRanges.prefix(commonPrefix(prefixOf(keys), prefixOf(other.keys))),
        slices.equals(other.slices) ? slices : shard,
        before || other.before,
        values || other.values);
  }

  /** Returns a prefix of all keys in a nonempty range. */
  static ByteString prefixOf(KeyRange range) {
    return KeyRanges.prefixEnd(range.getStart()).equals(range.getEnd())
        ? range.getStart()
        : commonPrefix(range.getStart(), range.getEnd());
  }

  private static ByteString commonPrefix(ByteString a, ByteString b) {
    int length = 0;
    while (length < Math.min(a.size(), b.size()) && a.byteAt(length) == b.byteAt(length)) {
      length++;
    }
    return a.substring(0, length);
  }
}
