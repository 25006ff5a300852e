package io.capstan.server.strong.raft.storage;

import io.capstan.util.DurableFiles;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Arrays;
import java.util.function.Consumer;
import java.util.zip.CRC32C;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A segment file, divided into its leading valid records and the tail that follows them.
 *
 * <p>A segment consists of a header, records, and zeros from preallocation. Each record is a varint
 * length, the entry, and a 4-byte CRC-32C of both. An interrupted write leaves zeros in the place
 * of any of its sectors, which Ratis would report as corruption (raft-log.md R5). Immutable.
 */
final class SegmentTail {
  private static final Logger LOG = LoggerFactory.getLogger(SegmentTail.class);
  private static final byte[] HEADER = "RaftLog1".getBytes(StandardCharsets.UTF_8);
  private static final int SECTOR_BYTES = 512;
  private static final int CHECKSUM_BYTES = 4;
  private static final int TERM_TAG = 0x08;
  private static final int INDEX_TAG = 0x10;

  private final Path file;
  private final byte[] bytes;

  /** The offset of the tail, which is 0 if the header is invalid. */
  private final int tail;

  /** The offset of the file's trailing zeros. */
  private final int written;

  SegmentTail(Path file) throws IOException {
    this.file = file;
    this.bytes = Files.readAllBytes(file);
    this.tail = Arrays.equals(HEADER, Arrays.copyOf(bytes, HEADER.length)) ? validRecordsEnd() : 0;
    this.written = trailingZeros();
  }

  /** Visits the entries of the leading valid records, and returns the index after them. */
  long forEach(long firstIndex, Consumer<LogEntryProto> entries) throws IOException {
    long next = firstIndex;
    for (int at = HEADER.length; at < tail; at = (int) end(at)) {
      int body = pastVarint(at);
      int length = (int) end(at) - CHECKSUM_BYTES - body;
      LogEntryProto entry = LogEntryProto.parser().parseFrom(bytes, body, length);
      if (entry.getIndex() != next++) {
        throw new IOException("entry " + entry.getIndex() + " is out of sequence");
      }
      entries.accept(entry);
    }
    return next;
  }

  int offset() {
    return tail;
  }

  /** Returns true if the segment consists of a header and valid records, with no trailing bytes. */
  boolean isWhole() {
    return tail > 0 && tail == bytes.length;
  }

  /** Returns true if the tail contains anything but zeros. */
  boolean isInvalid() {
    return tail < written;
  }

  /**
   * Returns true if an interrupted write explains the first invalid record, because one of its
   * sectors or its end was never written. A flipped bit does not look like that.
   */
  boolean isTorn() {
    int hole = tail;
    while (hole < written && !isZeroToSectorEnd(hole)) {
      hole = Math.min(written, sectorEnd(hole));
    }
    int next = nextRecord();
    return hole < (tail == 0 ? HEADER.length : end(tail)) && (next < 0 || next > hole);
  }

  /** Returns the offset of the first valid record within the tail, or -1 if there is none. */
  int nextRecord() {
    for (int next = tail + 1; next < written; next++) {
      if (beginsLikeEntry(next) && isRecord(next)) {
        return next;
      }
    }
    return -1;
  }

  /**
   * Removes the tail, and saves an invalid one in a file next to the log directory. The rest is
   * rewritten and fsynced, because it counts as durable from now on, and Linux does not retry pages
   * for which an earlier fsync failed. A segment without a record is deleted.
   */
  void finish() throws IOException {
    if (isInvalid()) {
      save();
    }
    if (tail <= HEADER.length) {
      DurableFiles.delete(file);
      return;
    }
    try (FileChannel channel = FileChannel.open(file, StandardOpenOption.WRITE)) {
      channel.truncate(tail);
      for (ByteBuffer valid = ByteBuffer.wrap(bytes, 0, tail); valid.hasRemaining(); ) {
        channel.write(valid, valid.position());
      }
      channel.force(true);
    }
  }

  private int validRecordsEnd() {
    int at = HEADER.length;
    while (at < bytes.length && isRecord(at)) {
      at = (int) end(at);
    }
    return at;
  }

  private int trailingZeros() {
    int end = bytes.length;
    while (end > 0 && bytes[end - 1] == 0) {
      end--;
    }
    return end;
  }

  private boolean isZeroToSectorEnd(int from) {
    int to = Math.min(sectorEnd(from), bytes.length);
    return Arrays.equals(bytes, from, to, new byte[to - from], 0, to - from);
  }

  private static int sectorEnd(int at) {
    return (at / SECTOR_BYTES + 1) * SECTOR_BYTES;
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

  private void save() {
    Path aside = file.resolveSibling("../torn-" + file.getFileName() + "-" + tail).normalize();
    LOG.warn("{}: moving {} invalid bytes from byte {} to {}", file, written - tail, tail, aside);
    try {
      Files.write(aside, Arrays.copyOfRange(bytes, tail, written));
    } catch (IOException e) {
      LOG.warn("Cannot write {}, which only serves diagnosis: {}", aside, e.toString());
    }
  }
}
