package io.capstan.server.bulk;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.capstan.server.storage.rocksdb.RocksCheckpoint;
import io.capstan.v1.Chunk;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.util.zip.CRC32C;

/** Operations on checksummed chunks. */
public final class Chunks {
  private Chunks() {}

  public static Chunk of(ByteString data) {
    return Chunk.newBuilder().setData(data).setCrc32C(checksum(data)).build();
  }

  /** Returns a chunk's data, or throws if it does not match the checksum. */
  public static ByteString verified(Chunk chunk) throws IOException {
    if (checksum(chunk.getData()) != chunk.getCrc32C()) {
      throw new IOException("a chunk does not match its checksum");
    }
    return chunk.getData();
  }

  /** Reads just under 1 MiB of a file. The data is empty at the end of the file. */
  public static Chunk read(Path file, long offset) throws IOException {
    return read(file, offset, Long.MAX_VALUE);
  }

  /** Works like {@link #read(Path, long)}, but reads at most {@code bytesMax}. */
  public static Chunk read(Path file, long offset, long bytesMax) throws IOException {
    try (FileChannel channel = FileChannel.open(file)) {
      long left = Math.min(bytesMax, Math.max(0, channel.size() - offset));
      ByteBuffer data = ByteBuffer.allocate((int) Math.min(RocksCheckpoint.CHUNK_BYTES, left));
      channel.position(offset);
      while (data.hasRemaining() && channel.read(data) >= 0) {
        // Read until the buffer is full.
      }
      return of(UnsafeByteOperations.unsafeWrap(data.flip()));
    }
  }

  private static int checksum(ByteString data) {
    CRC32C crc = new CRC32C();
    data.asReadOnlyByteBufferList().forEach(crc::update);
    return (int) crc.getValue();
  }
}
