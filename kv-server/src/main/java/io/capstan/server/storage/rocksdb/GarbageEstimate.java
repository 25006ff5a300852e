package io.capstan.server.storage.rocksdb;

import com.google.protobuf.ByteString;
import java.util.Comparator;

/**
 * An estimate of the deleted data that a store's files still hold in the key range [from, to).
 *
 * @param rowBytes the uncompressed size of the rows that were deleted or shrunk one at a time
 * @param rangeBytes the on-disk size of the ranges that were deleted as a whole
 * @param isGrowing whether garbage was added recently
 */
record GarbageEstimate(
    ByteString from, ByteString to, long rowBytes, long rangeBytes, boolean isGrowing) {
  static final Comparator<ByteString> KEY_ORDER = ByteString.unsignedLexicographicalComparator();

  long bytes() {
    return rowBytes + rangeBytes;
  }

  /** Adds garbage whose range starts at the same key. */
  GarbageEstimate plus(GarbageEstimate more) {
    return new GarbageEstimate(
        from,
        KEY_ORDER.compare(to, more.to) < 0 ? more.to : to,
        rowBytes + more.rowBytes,
        rangeBytes + more.rangeBytes,
        isGrowing || more.isGrowing);
  }

  GarbageEstimate minus(GarbageEstimate less) {
    return new GarbageEstimate(
        from, to, rowBytes - less.rowBytes, rangeBytes - less.rangeBytes, isGrowing);
  }

  GarbageEstimate growing() {
    return new GarbageEstimate(from, to, rowBytes, rangeBytes, true);
  }

  GarbageEstimate settled() {
    return new GarbageEstimate(from, to, rowBytes, rangeBytes, false);
  }
}
