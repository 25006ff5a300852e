package io.capstan.server.eventual.merkle;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;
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

  private static final VarHandle INT =
      MethodHandles.byteArrayViewVarHandle(int[].class, ByteOrder.BIG_ENDIAN);
  private static final VarHandle LONG =
      MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.BIG_ENDIAN);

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
    byte[] framedKey = new byte[Integer.BYTES + key.length];
    INT.set(framedKey, 0, key.length);
    System.arraycopy(key, 0, framedKey, Integer.BYTES, key.length);
    sha256.update(framedKey);
    byte[] hash = sha256.digest(value);
    return new SliceSum(
        rows + 1, high + (long) LONG.get(hash, 0), low + (long) LONG.get(hash, Long.BYTES));
  }
}
