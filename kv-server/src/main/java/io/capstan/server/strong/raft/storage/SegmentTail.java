package io.capstan.server.strong.raft.storage;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Arrays;
import java.util.zip.CRC32C;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Recovery of a torn write at the end of a log's open segment.
 *
 * <p>A segment consists of a header, records, and zeros from preallocation. Each record is a varint
 * length, the entry, and a 4-byte CRC-32C of both. A process killed during a write leaves a partial
 * record followed by zeros. That record was never fsynced and so never acknowledged, and it is
 * truncated (raft-log.md R5). Ratis would report it as corruption. Not thread-safe.
 */
final class SegmentTail {
  private static final Logger LOG = LoggerFactory.getLogger(SegmentTail.class);
  private static final byte[] HEADER = "RaftLog1".getBytes(StandardCharsets.UTF_8);
  private static final int CHECKSUM_BYTES = 4;
  private static final int TERM_TAG = 0x08;
  private static final int INDEX_TAG = 0x10;

  private final Path file;
  private final byte[] bytes;

  private SegmentTail(Path file, byte[] bytes) {
    this.file = file;
    this.bytes = bytes;
  }

  /**
   * Truncates a torn final record and saves its bytes in a file next to the log directory. Other
   * corruption is left untouched. The segment is then rewritten and fsynced, because all of it
   * counts as durable from now on, and Linux does not retry pages for which an earlier fsync
   * failed.
   *
   * @throws IOException on an I/O error, or if a valid record follows an invalid one
   */
  static void finish(Path file) throws IOException {
    try (FileChannel channel = FileChannel.open(file, StandardOpenOption.WRITE)) {
      SegmentTail tail = new SegmentTail(file, Files.readAllBytes(file));
      int cut = tail.tornRecordOffset();
      if (cut >= 0) {
        tail.saveTornBytes(cut);
        channel.truncate(cut);
      }
      channel.write(ByteBuffer.wrap(tail.bytes, 0, cut >= 0 ? cut : tail.bytes.length), 0);
      channel.force(true);
    }
  }

  /** Returns true if the segment consists of a header and valid records, with no trailing bytes. */
  static boolean isWhole(Path file) throws IOException {
    SegmentTail tail = new SegmentTail(file, Files.readAllBytes(file));
    return tail.startsWithHeader() && tail.validRecordsEnd() == tail.bytes.length;
  }

  /** Returns the offset of the torn final record, or -1 if there is none. */
  private int tornRecordOffset() throws IOException {
    if (bytes.length < HEADER.length || !startsWithHeader()) {
      return -1;
    }
    int at = validRecordsEnd();
    int written = written();
    if (at >= written) {
      return -1;
    }
    for (int next = at + 1; next < written; next++) {
      if (beginsLikeEntry(next) && isRecord(next)) {
        throw new IOException(
            "the record at byte " + at + " is corrupt, but a valid record follows at byte " + next);
      }
    }
    // A fully written record may have been acknowledged, so it is kept even if it is corrupt.
    return written < end(at) && end(at) <= bytes.length ? at : -1;
  }

  /** Returns the offset after the last of the leading valid records. */
  private int validRecordsEnd() {
    int at = HEADER.length;
    while (at < bytes.length && isRecord(at)) {
      at = (int) end(at);
    }
    return at;
  }

  private boolean startsWithHeader() {
    return Arrays.equals(HEADER, Arrays.copyOf(bytes, HEADER.length));
  }

  /** Returns the offset of the file's trailing zeros. */
  private int written() {
    int end = bytes.length;
    while (end > 0 && bytes[end - 1] == 0) {
      end--;
    }
    return end;
  }

  private boolean isRecord(int at) {
    long end = end(at);
    if (bytes[at] == 0 || end > bytes.length) {
      return false;
    }
    int sum = (int) end - CHECKSUM_BYTES;
    CRC32C calculated = new CRC32C();
    calculated.update(bytes, at, sum - at);
    int stored = 0;
    for (int i = 0; i < CHECKSUM_BYTES; i++) {
      stored = (stored << 8) | Byte.toUnsignedInt(bytes[sum + i]);
    }
    return stored == (int) calculated.getValue();
  }

  /** Returns the end offset of a record, or {@code Long.MAX_VALUE} if its length is invalid. */
  private long end(int at) {
    int body = pastVarint(at);
    long length = 0;
    for (int i = body - 1; i >= at; i--) {
      length = (length << 7) | (bytes[i] & 0x7f);
    }
    return body < 0 || length < 0 || length > Integer.MAX_VALUE
        ? Long.MAX_VALUE
        : body + length + CHECKSUM_BYTES;
  }

  /** Returns true if a length, term and index start at the offset. Cheaper than a checksum. */
  private boolean beginsLikeEntry(int at) {
    int term = pastVarint(at);
    int index = isByte(term, TERM_TAG) ? pastVarint(term + 1) : -1;
    return isByte(index, INDEX_TAG);
  }

  private boolean isByte(int at, int value) {
    return at >= 0 && at < bytes.length && bytes[at] == value;
  }

  /** Returns the offset after a varint of at most ten bytes, or -1 if it is unterminated. */
  private int pastVarint(int at) {
    for (int i = at; i < bytes.length && i < at + 10; i++) {
      if (bytes[i] >= 0) {
        return i + 1;
      }
    }
    return -1;
  }

  private void saveTornBytes(int cut) throws IOException {
    Path aside = file.resolveSibling("../torn-" + file.getFileName() + "-" + cut).normalize();
    byte[] torn = Arrays.copyOfRange(bytes, cut, Math.max(cut, written()));
    Files.write(aside, torn);
    LOG.warn(
        "{}: truncated a torn record at byte {} ({} bytes, saved in {})",
        file,
        cut,
        torn.length,
        aside);
  }
}
