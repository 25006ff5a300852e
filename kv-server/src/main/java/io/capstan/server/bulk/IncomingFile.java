package io.capstan.server.bulk;

import io.capstan.server.storage.StoreException;
import io.capstan.server.storage.rocksdb.CheckpointFiles;
import io.capstan.util.DurableFiles;
import io.capstan.v1.Chunk;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;

/**
 * An SST file that a sender pushes in chunks. It gets its name only once it is verified and synced.
 * All state is on disk, so a sender resumes at {@link #length}. Not safe for concurrent use of one
 * path.
 */
public record IncomingFile(Path path) {
  public boolean isFinished() {
    return Files.exists(path);
  }

  /** Returns the number of bytes received so far. */
  public long length() throws IOException {
    Path file = isFinished() ? path : partial();
    return Files.exists(file) ? Files.size(file) : 0;
  }

  /** Writes a chunk, which may repeat an earlier one but must not leave a gap. */
  public void append(long offset, Chunk chunk) throws IOException {
    ByteBuffer data = Chunks.verified(chunk).asReadOnlyByteBuffer();
    if (offset < 0 || offset > length()) {
      throw new IOException(
          "a chunk starts at byte %d, but the file has %d".formatted(offset, length()));
    }
    if (isFinished()) {
      return;
    }
    try (FileChannel file =
        FileChannel.open(partial(), StandardOpenOption.CREATE, StandardOpenOption.WRITE)) {
      file.position(offset);
      while (data.hasRemaining()) {
        file.write(data);
      }
    }
  }

  /**
   * Verifies, syncs and names the file. A corrupt one, which a power loss can leave, is deleted.
   */
  public void finish(long size) throws IOException {
    if (length() != size) {
      throw new IOException("the file has %d of %d bytes".formatted(length(), size));
    }
    if (!isFinished()) {
      try (FileChannel file = FileChannel.open(partial(), StandardOpenOption.WRITE)) {
        CheckpointFiles.verifyChecksums(partial());
        file.force(true);
      } catch (IOException | StoreException e) {
        Files.deleteIfExists(partial());
        throw new IOException("the file must be sent again: " + e.getMessage(), e);
      }
      Files.move(partial(), path, StandardCopyOption.ATOMIC_MOVE);
    }
    DurableFiles.syncDirectoryOf(path);
  }

  private Path partial() {
    return path.resolveSibling(path.getFileName() + ".tmp");
  }
}
