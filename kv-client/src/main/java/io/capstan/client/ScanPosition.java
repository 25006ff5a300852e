package io.capstan.client;

import com.google.protobuf.ByteString;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.List;
import java.util.zip.CRC32C;

/**
 * The continuation token of a scan or query. Its opaque text form can be stored or passed to
 * another process.
 *
 * <p>It identifies a position in a range, not a snapshot: a resumed scan sees the rows as they are
 * when it resumes.
 *
 * <pre>
 * format    1 byte    1
 * range     4 bytes   CRC-32C of the length-prefixed prefix and end; for a reverse scan, of
 *                     prefix, start and an empty string, so that the two directions differ
 * key       variable  the next key to read; for a reverse scan, the last key returned
 * checksum  4 bytes   CRC-32C of all preceding bytes
 * </pre>
 *
 * @param range the fingerprint of the scanned range
 * @param key the key at which the scan resumes: inclusive, or exclusive for a reverse scan; for a
 *     query, the position in the index after which it resumes
 */
public record ScanPosition(int range, ByteString key) {
  private static final byte FORMAT = 1;
  private static final int BYTES_MIN = 1 + Integer.BYTES + Integer.BYTES;

  /** Returns the position just after {@code lastKey} in the scan order of {@code range}. */
  static ScanPosition behind(ScanRange range, byte[] lastKey) {
    if (range.reverse()) {
      return new ScanPosition(fingerprint(range), ByteString.copyFrom(lastKey));
    }
    byte[] next = new byte[lastKey.length + 1];
    System.arraycopy(lastKey, 0, next, 0, lastKey.length);
    return new ScanPosition(fingerprint(range), ByteString.copyFrom(next));
  }

  /** Returns the position at which a request for the range has the given bound. */
  static ScanPosition at(ScanRange range, ByteString bound) {
    return new ScanPosition(fingerprint(range), bound);
  }

  /** Returns whether this position's scan had the same direction, prefix and final bound. */
  boolean isOf(ScanRange other) {
    return range == fingerprint(other);
  }

  private static int fingerprint(ScanRange range) {
    CRC32C crc = new CRC32C();
    List<ByteString> parts =
        range.reverse()
            ? List.of(range.prefix(), range.start(), ByteString.EMPTY)
            : List.of(range.prefix(), range.end());
    for (ByteString part : parts) {
      crc.update(ByteBuffer.allocate(Integer.BYTES).putInt(0, part.size()));
      crc.update(part.asReadOnlyByteBuffer());
    }
    return (int) crc.getValue();
  }

  /** Returns the URL-safe text form that {@link #parse} accepts: letters, digits, - and _. */
  @Override
  public String toString() {
    ByteBuffer bytes = ByteBuffer.allocate(BYTES_MIN + key.size());
    bytes.put(FORMAT).putInt(range).put(key.asReadOnlyByteBuffer());
    bytes.putInt(checksum(bytes.array()));
    return Base64.getUrlEncoder().withoutPadding().encodeToString(bytes.array());
  }

  /**
   * Parses the output of {@link #toString}.
   *
   * @throws CapstanException TOKEN_MALFORMED if {@code text} is not a valid position
   */
  public static ScanPosition parse(String text) {
    byte[] bytes;
    try {
      bytes = Base64.getUrlDecoder().decode(text.getBytes(StandardCharsets.ISO_8859_1));
    } catch (IllegalArgumentException e) {
      throw malformed();
    }
    if (bytes.length < BYTES_MIN
        || bytes[0] != FORMAT
        || ByteBuffer.wrap(bytes).getInt(bytes.length - Integer.BYTES) != checksum(bytes)) {
      throw malformed();
    }
    int range = ByteBuffer.wrap(bytes).getInt(1);
    return new ScanPosition(
        range, ByteString.copyFrom(bytes, 1 + Integer.BYTES, bytes.length - BYTES_MIN));
  }

  /** Returns the CRC-32C of all but the last four bytes. */
  private static int checksum(byte[] bytes) {
    CRC32C crc = new CRC32C();
    crc.update(bytes, 0, bytes.length - Integer.BYTES);
    return (int) crc.getValue();
  }

  private static CapstanException malformed() {
    return CapstanException.of(
        Failure.TOKEN_MALFORMED,
        "the position is invalid or incomplete; pass the whole text that the previous page returned");
  }
}
