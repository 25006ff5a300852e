package io.capstan.client.shell.bulk.load;

import io.capstan.util.Sha256;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.util.Arrays;

/**
 * A fingerprint for detecting changes to a file: its size and the SHA-256 hashes of two regions of
 * at most {@value #PIECE_BYTES} bytes. The modification time is ignored.
 *
 * @param bytes the file size
 * @param head the hash of the start of the file
 * @param tail the hash of the region just before the checkpointed offset
 */
record Fingerprint(long bytes, String head, String tail) {
  static final int PIECE_BYTES = 1 << 16;

  static Fingerprint of(FileChannel file, long offset) throws IOException {
    long size = file.size();
    return new Fingerprint(
        size,
        hash(file, 0, Math.min(size, PIECE_BYTES)),
        hash(file, Math.max(0, offset - PIECE_BYTES), Math.min(size, offset)));
  }

  private static String hash(FileChannel file, long from, long to) throws IOException {
    ByteBuffer piece = ByteBuffer.allocate((int) Math.max(0, to - from));
    int read = 0;
    while (piece.hasRemaining() && read >= 0) {
      read = file.read(piece, from + piece.position());
    }
    return Sha256.hex(Arrays.copyOf(piece.array(), piece.position()));
  }
}
