package io.capstan.server.storage;

import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.WRITE;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.util.zip.CRC32C;

/**
 * How much a store has had on its disk: the number of the last batch that was synced, in a file
 * beside the store's directory, so that a store that ends earlier is noticed, a lost one too.
 *
 * <p>It is written after each sync and not synced itself: it survives the end of the process, and a
 * loss of power may set it back, which only makes it notice less. It is never ahead of the store.
 *
 * <p>As a file: the number (8 bytes, big endian), and their CRC-32C (4 bytes).
 *
 * <p>Thread safety: safe for use by several threads.
 */
final class SyncMark implements AutoCloseable {
  private static final int BYTES = Long.BYTES + Integer.BYTES;

  private final FileChannel file;

  private SyncMark(FileChannel file) {
    this.file = file;
  }

  /** The mark of the store in a directory, which need not exist. */
  static SyncMark of(Path store) throws IOException {
    return new SyncMark(FileChannel.open(file(store), CREATE, READ, WRITE));
  }

  static Path file(Path store) {
    return store.resolveSibling(store.getFileName() + ".synced");
  }

  /** The last batch that was on the disk; 0 when nothing is known. */
  synchronized long sequence() throws IOException {
    ByteBuffer bytes = ByteBuffer.allocate(BYTES);
    int read = file.read(bytes, 0);
    long sequence = bytes.getLong(0);
    return read == BYTES && bytes.getInt(Long.BYTES) == checksum(sequence) ? sequence : 0;
  }

  synchronized void set(long sequence) throws IOException {
    ByteBuffer bytes = ByteBuffer.allocate(BYTES).putLong(sequence).putInt(checksum(sequence));
    // One write of a few bytes: a process that is killed leaves the old ones or the new.
    file.write(bytes.flip(), 0);
  }

  @Override
  public synchronized void close() throws IOException {
    file.close();
  }

  private static int checksum(long sequence) {
    CRC32C crc = new CRC32C();
    crc.update(ByteBuffer.allocate(Long.BYTES).putLong(0, sequence));
    return (int) crc.getValue();
  }
}
