package io.capstan.server.storage;

import io.capstan.util.DurableFiles;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.OptionalLong;
import java.util.zip.CRC32C;

/**
 * The sequence number up to which a store or log is synced, kept in a file next to its directory to
 * tell lost data from a torn write.
 *
 * <p>The mark is written after each sync but is not itself synced. It survives a process crash; a
 * power loss may roll it back, which only weakens detection. It is never ahead of the store.
 *
 * <p>File format: the sequence number (8 bytes, big-endian) and its CRC-32C (4 bytes). Thread-safe.
 */
public final class SyncMark implements AutoCloseable {
  private static final int BYTES = Long.BYTES + Integer.BYTES;

  // Not a FileChannel, which one interrupted caller would close for all.
  private final RandomAccessFile file;

  private SyncMark(RandomAccessFile file) {
    this.file = file;
  }

  /** Opens the mark for a store directory, which need not exist. */
  public static SyncMark of(Path store) throws IOException {
    return new SyncMark(new RandomAccessFile(file(store).toFile(), "rw"));
  }

  public static Path file(Path store) {
    return store.resolveSibling(store.getFileName() + ".synced");
  }

  /** Returns the mark of a directory, or empty if it is missing or corrupt. Creates no file. */
  public static OptionalLong read(Path store) throws IOException {
    if (!Files.exists(file(store))) {
      return OptionalLong.empty();
    }
    return parse(Files.readAllBytes(file(store)));
  }

  /** Sets the mark of a directory durably, as a new or lowered mark must be. */
  public static void write(Path store, long sequence) throws IOException {
    boolean created = !Files.exists(file(store));
    try (SyncMark mark = of(store)) {
      mark.set(sequence);
      mark.file.getFD().sync();
    }
    if (created) {
      DurableFiles.syncDirectoryOf(file(store));
    }
  }

  /** Returns the last synced sequence number, or 0 if unknown. */
  public synchronized long sequence() throws IOException {
    byte[] bytes = new byte[BYTES];
    file.seek(0);
    return file.read(bytes) == BYTES ? parse(bytes).orElse(0) : 0;
  }

  private static OptionalLong parse(byte[] content) {
    ByteBuffer bytes = ByteBuffer.wrap(content);
    return content.length >= BYTES && bytes.getInt(Long.BYTES) == checksum(bytes.getLong(0))
        ? OptionalLong.of(bytes.getLong(0))
        : OptionalLong.empty();
  }

  public synchronized void set(long sequence) throws IOException {
    file.seek(0);
    // A single small write is atomic if the process is killed.
    file.write(encode(sequence).array());
  }

  /**
   * Sets the mark with one system call instead of two. An interrupt closes the mark, so the caller
   * must be its only writer.
   */
  public synchronized void setInterruptibly(long sequence) throws IOException {
    if (file.getChannel().write(encode(sequence), 0) != BYTES) {
      throw new IOException("the sync mark was written only in part");
    }
  }

  private static ByteBuffer encode(long sequence) {
    return ByteBuffer.allocate(BYTES).putLong(sequence).putInt(checksum(sequence)).flip();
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
