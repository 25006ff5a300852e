package io.capstan.server.replication.quorum.merkle;

import io.capstan.ring.Token;
import io.capstan.server.core.Row;
import io.capstan.server.core.quorum.Garbage;
import io.capstan.server.storage.RowKey;
import java.security.MessageDigest;

/**
 * One row's contribution to the Merkle tree of its slice.
 *
 * @param part the row's part of the slice, at a depth of {@link MerkleTree#BITS_MAX} bits
 * @param removableFromMillis the time at which the row was deleted, expires or can be folded, or
 *     {@link Long#MAX_VALUE} for a permanent value
 * @param expiresMillis the time from which the row's value can be discarded, or {@link
 *     Long#MAX_VALUE}
 */
record HashedRow(
    int part, SliceSum sum, boolean isDeleted, long removableFromMillis, long expiresMillis) {
  /**
   * Hashes a row in its on-disk form.
   *
   * @param row the decoded {@code value}
   * @param sha256 a scratch digest that must not be used concurrently
   */
  static HashedRow of(byte[] diskKey, byte[] value, Row row, MessageDigest sha256) {
    byte[] key = RowKey.parse(diskKey).rest().toByteArray();
    return new HashedRow(
        Token.partOf(key, MerkleTree.BITS_MAX),
        SliceSum.EMPTY.plus(diskKey, value, sha256),
        row.isDeleted(),
        Garbage.collectableFromMillis(row),
        Garbage.expiresMillis(row));
  }
}
