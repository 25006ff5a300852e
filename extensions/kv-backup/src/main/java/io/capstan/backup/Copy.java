package io.capstan.backup;

import com.google.protobuf.ByteString;
import io.capstan.backup.v1.StoredFile;
import io.capstan.client.NodeCheckpoint;
import io.capstan.server.files.PrivateFiles;
import io.capstan.util.Sha256;
import io.capstan.v1.CheckpointFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.OpenOption;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.security.MessageDigest;
import java.util.HexFormat;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongConsumer;

/** The durable copying of files from a node to a backup directory. */
final class Copy {
  static final Set<OpenOption> NEW_FILE =
      Set.of(
          StandardOpenOption.CREATE,
          StandardOpenOption.TRUNCATE_EXISTING,
          StandardOpenOption.WRITE);

  private Copy() {}

  /** Copies one file, prefetching the next chunk. Reports each chunk's size to {@code copied}. */
  static StoredFile file(
      NodeCheckpoint from, CheckpointFile file, BackupDirectory to, LongConsumer copied)
      throws IOException {
    try {
      return copy(from, file, to, copied);
    } finally {
      Files.deleteIfExists(to.incoming());
    }
  }

  private static StoredFile copy(
      NodeCheckpoint from, CheckpointFile file, BackupDirectory to, LongConsumer copied)
      throws IOException {
    Path temporary = to.incoming();
    MessageDigest hash = Sha256.begin();
    long offset = 0;
    try (FileChannel out = PrivateFiles.open(temporary, NEW_FILE)) {
      CompletableFuture<ByteString> next = from.read(file.getName(), 0).toCompletableFuture();
      while (offset < file.getSize()) {
        ByteString part = next.join();
        if (part.isEmpty()) {
          throw new IOException(file.getName() + " is truncated");
        }
        offset += part.size();
        if (offset < file.getSize()) {
          next = from.read(file.getName(), offset).toCompletableFuture();
        }
        hash.update(part.asReadOnlyByteBuffer());
        writeFully(out, part.asReadOnlyByteBuffer());
        copied.accept(part.size());
      }
      out.force(true);
    }
    String sha256 = HexFormat.of().formatHex(hash.digest());
    Files.move(temporary, to.file(sha256), StandardCopyOption.ATOMIC_MOVE);
    return StoredFile.newBuilder()
        .setName(file.getName())
        .setSize(file.getSize())
        .setFingerprint(HexFormat.of().formatHex(file.getFingerprint().toByteArray()))
        .setSha256(sha256)
        .build();
  }

  static void writeFully(FileChannel file, byte[] bytes) throws IOException {
    writeFully(file, ByteBuffer.wrap(bytes));
  }

  private static void writeFully(FileChannel file, ByteBuffer bytes) throws IOException {
    while (bytes.hasRemaining()) {
      int unused = file.write(bytes);
    }
  }
}
