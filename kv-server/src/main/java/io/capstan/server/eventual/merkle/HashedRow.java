package io.capstan.server.eventual.merkle;

import io.capstan.ring.Token;
import io.capstan.server.core.Row;
import io.capstan.server.core.quorum.GcTimes;
import io.capstan.server.storage.EncodedRow;
import io.capstan.server.storage.RowKey;
import java.security.MessageDigest;

/**
 * One row's contribution to the Merkle tree of its slice.
 *
 * @param subrange the row's subrange of the slice, at a depth of {@link MerkleTree#BITS_MAX} bits
 * @param removableFromMillis the time at which the row was deleted, expires or can be folded, or
 *     {@link Long#MAX_VALUE} for a permanent value
 * @param expiresMillis the time from which the row's value can be discarded, or {@link
 *     Long#MAX_VALUE}
 */
record HashedRow(
    int subrange, SliceSum sum, boolean isDeleted, long removableFromMillis, long expiresMillis) {
  /** Hashes a row, using a scratch digest that must not be used concurrently. */
  static HashedRow of(byte[] diskKey, int subrange, EncodedRow stored, MessageDigest sha256) {
    Row row = stored.row();
    return new HashedRow(
        subrange,
        SliceSum.EMPTY.plus(diskKey, stored.value(), sha256),
        row.isDeleted(),
        GcTimes.collectableFromMillis(row),
        GcTimes.expiresMillis(row));
  }

  /** Returns a value that is only subtracted from a tree, for which its times do not matter. */
  static HashedRow replacedValue(int subrange, SliceSum sum) {
    return new HashedRow(subrange, sum, false, Long.MAX_VALUE, Long.MAX_VALUE);
  }

  static int subrangeOf(RowKey key) {
    return Token.partOf(key.rest().toByteArray(), MerkleTree.BITS_MAX);
  }
}
