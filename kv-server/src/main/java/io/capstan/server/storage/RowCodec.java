package io.capstan.server.storage;

import com.google.protobuf.UnsafeByteOperations;
import io.capstan.server.core.Row;
import io.capstan.util.BigEndian;
import io.capstan.version.Version;
import java.util.Arrays;

/**
 * The codec for a {@link Row}. The on-disk format must never change. It is the body of a {@link
 * SealedValue}:
 *
 * <pre>
 *   flags (1 byte)  expiry (8, big endian)  length of version (1)  version  payload
 * </pre>
 */
public final class RowCodec {
  // The offsets of the fields in a stored value.
  private static final int FLAGS = SealedValue.BODY;
  private static final int EXPIRY = FLAGS + 1;
  private static final int VERSION_LENGTH = EXPIRY + Long.BYTES;
  private static final int VERSION = VERSION_LENGTH + 1;

  private static final int FIXED_BYTES = VERSION - FLAGS;
  private static final int VERSION_BYTES_MAX = 0xFF;

  private RowCodec() {}

  public static byte[] encode(byte[] key, Row row) {
    byte[] version = row.version().toBytes();
    if (version.length > VERSION_BYTES_MAX) {
      throw new IllegalArgumentException(
          "a version of " + version.length + " bytes, limit " + VERSION_BYTES_MAX);
    }
    byte[] value = SealedValue.allocate(FIXED_BYTES + version.length + row.payload().size());
    value[FLAGS] = (byte) row.flags();
    BigEndian.putLong(value, EXPIRY, row.expiryMillis());
    value[VERSION_LENGTH] = (byte) version.length;
    System.arraycopy(version, 0, value, VERSION, version.length);
    row.payload().copyTo(value, VERSION + version.length);
    return SealedValue.seal(key, value);
  }

  /**
   * Decodes a value produced by {@link #encode}. The row shares the array, which must not be
   * modified afterward.
   *
   * @throws CorruptRowException if the value is corrupt or was encoded for another key
   */
  public static Row decode(byte[] key, byte[] value) {
    int size = SealedValue.verify(key, value);
    if (size < FIXED_BYTES) {
      throw new CorruptRowException(
          key, "a row of at least " + FIXED_BYTES + " bytes", size + " bytes");
    }
    int versionBytes = Byte.toUnsignedInt(value[VERSION_LENGTH]);
    int rest = size - FIXED_BYTES;
    if (rest < versionBytes) {
      throw new CorruptRowException(
          key, "a version of " + versionBytes + " bytes", rest + " bytes");
    }
    try {
      return new Row(
          Byte.toUnsignedInt(value[FLAGS]),
          BigEndian.getLong(value, EXPIRY),
          Version.parse(Arrays.copyOfRange(value, VERSION, VERSION + versionBytes)),
          UnsafeByteOperations.unsafeWrap(value, VERSION + versionBytes, rest - versionBytes));
    } catch (IllegalArgumentException e) {
      throw new CorruptRowException(key, "a row", e);
    }
  }
}
