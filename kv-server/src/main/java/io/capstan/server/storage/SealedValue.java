package io.capstan.server.storage;

import io.capstan.util.BigEndian;
import java.util.zip.CRC32C;

/**
 * The checksummed envelope of every stored value:
 *
 * <pre>
 *   format (1 byte, currently 1)  body  CRC-32C over key, format and body (4 bytes, big endian)
 * </pre>
 *
 * <p>The checksum covers the key, so a value stored under the wrong key is also detected.
 */
final class SealedValue {
  /** The offset of the body in an envelope. */
  static final int BODY = 1;

  private static final byte FORMAT = 1;

  private static final int CHECKSUM_BYTES = 4;

  private SealedValue() {}

  /** Returns an envelope whose body the caller must fill before {@link #seal}. */
  static byte[] allocate(int bodyBytes) {
    return new byte[BODY + bodyBytes + CHECKSUM_BYTES];
  }

  /** Completes an envelope in place, and returns it. */
  static byte[] seal(byte[] key, byte[] value) {
    int bodyEnd = value.length - CHECKSUM_BYTES;
    value[0] = FORMAT;
    BigEndian.putInt(value, bodyEnd, checksum(key, value, bodyEnd));
    return value;
  }

  /**
   * Verifies an envelope and returns the size of its body.
   *
   * @throws CorruptRowException if the value is corrupt or was sealed for another key
   */
  static int verify(byte[] key, byte[] value) {
    if (value.length < BODY + CHECKSUM_BYTES) {
      throw new CorruptRowException(
          key, "at least " + (BODY + CHECKSUM_BYTES) + " bytes", value.length + " bytes");
    }
    int bodyEnd = value.length - CHECKSUM_BYTES;
    int expected = BigEndian.getInt(value, bodyEnd);
    int found = checksum(key, value, bodyEnd);
    if (expected != found) {
      throw new CorruptRowException(key, "checksum " + hex(expected), hex(found));
    }
    if (value[0] != FORMAT) {
      throw new CorruptRowException(key, "format " + FORMAT, Byte.toString(value[0]));
    }
    return bodyEnd - BODY;
  }

  private static int checksum(byte[] key, byte[] value, int end) {
    CRC32C crc = new CRC32C();
    crc.update(key, 0, key.length);
    crc.update(value, 0, end);
    return (int) crc.getValue();
  }

  private static String hex(int checksum) {
    return "%08x".formatted(checksum);
  }
}
