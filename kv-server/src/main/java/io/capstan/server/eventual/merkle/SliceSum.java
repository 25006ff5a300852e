package io.capstan.server.eventual.merkle;

import java.nio.ByteBuffer;
import java.security.MessageDigest;

/**
 * An order-independent digest of a slice's rows. Replicas with the same rows have the same digest
 * (repair.md Q9).
 *
 * @param rows the number of rows
 * @param high the sum of the first 64-bit words of the row hashes, modulo 2^64
 * @param low the sum of the second words
 */
public record SliceSum(long rows, long high, long low) {
  public static final SliceSum EMPTY = new SliceSum(0, 0, 0);

  public SliceSum plus(SliceSum other) {
    return new SliceSum(rows + other.rows, high + other.high, low + other.low);
  }

  SliceSum minus(SliceSum subset) {
    return new SliceSum(rows - subset.rows, high - subset.high, low - subset.low);
  }

  /**
   * Returns the digest after adding one row in its on-disk form.
   *
   * @param sha256 a scratch digest that must not be used concurrently
   */
  public SliceSum plus(byte[] key, byte[] value, MessageDigest sha256) {
    sha256.update(ByteBuffer.allocate(Integer.BYTES).putInt(0, key.length));
    sha256.update(key);
    ByteBuffer hash = ByteBuffer.wrap(sha256.digest(value));
    return new SliceSum(rows + 1, high + hash.getLong(), low + hash.getLong());
  }
}
