package io.capstan.jepsen.store.capstan;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Arrays;

/**
 * Fault injection for the open segment of a Raft log. A segment consists of a header, records
 * (varint length, payload, 4-byte checksum), and zero-filled preallocated space.
 */
final class RaftSegment {
  private static final int HEADER_BYTES = 8;
  private static final int CHECKSUM_BYTES = 4;

  private RaftSegment() {}

  /**
   * Simulates a torn write by appending the first half of a copy of the last record. Such a record
   * was never synced, and so was never acknowledged.
   *
   * @return false if the segment has no record to copy
   */
  static boolean tear(Path segment) {
    try {
      byte[] bytes = Files.readAllBytes(segment);
      int last = HEADER_BYTES;
      int end = HEADER_BYTES;
      while (end < bytes.length && bytes[end] != 0) {
        last = end;
        end = recordEnd(bytes, end);
      }
      if (end == last) {
        return false;
      }
      write(segment, end, Arrays.copyOfRange(bytes, last, end));
      return true;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static int recordEnd(byte[] bytes, int at) {
    int length = 0;
    int next = at;
    for (int shift = 0; ; shift += 7) {
      byte part = bytes[next++];
      length |= (part & 0x7f) << shift;
      if (part >= 0) {
        return next + length + CHECKSUM_BYTES;
      }
    }
  }

  /**
   * Writes the record with its second half zeroed, because Ratis preallocates zero-filled space.
   */
  private static void write(Path segment, int at, byte[] record) throws IOException {
    Arrays.fill(record, record.length / 2, record.length, (byte) 0);
    try (FileChannel file = FileChannel.open(segment, StandardOpenOption.WRITE)) {
      file.write(ByteBuffer.wrap(record), at);
    }
  }
}
