package io.capstan.server.storage.rocksdb;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.zip.CRC32C;

/**
 * The sequence number of a store's last synced batch, kept in a file next to the store's directory
 * to detect a truncated or missing store.
 *
 * <p>The mark is written after each sync but is not itself synced. It survives a process crash; a
 * power loss may roll it back, which only weakens detection. It is never ahead of the store.
 *
 * <p>File format: the sequence number (8 bytes, big-endian) and its CRC-32C (4 bytes). Thread-safe.
 */
final class SyncMark implements AutoCloseable {
  private static final int BYTES = Long.BYTES + Integer.BYTES;

  // Not a FileChannel, which one interrupted caller would close for all.
  private final RandomAccessFile file;

  private SyncMark(RandomAccessFile file) {
    this.file = file;
  }

  /** Opens the mark for a store directory, which need not exist. */
  static SyncMark of(Path store) throws IOException {
    return new SyncMark(new RandomAccessFile(file(store).toFile(), "rw"));
  }

  static Path file(Path store) {
    return store.resolveSibling(store.getFileName() + ".synced");
  }

  /** Returns the last synced sequence number, or 0 if unknown. */
  synchronized long sequence() throws IOException {
    ByteBuffer bytes = ByteBuffer.allocate(BYTES);
    file.seek(0);
    int read = file.read(bytes.array());
    long sequence = bytes.getLong(0);
    return read == BYTES && bytes.getInt(Long.BYTES) == checksum(sequence) ? sequence : 0;
  }

  synchronized void set(long sequence) throws IOException {
    ByteBuffer bytes = ByteBuffer.allocate(BYTES).putLong(sequence).putInt(checksum(sequence));
    file.seek(0);
    // A single small write is atomic if the process is killed.
    file.write(bytes.array());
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
