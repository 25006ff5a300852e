package io.capstan.backup;

import com.google.protobuf.ByteString;
import io.capstan.backup.storage.BackupStorage;
import io.capstan.backup.v1.StoredFile;
import io.capstan.client.NodeCheckpoint;
import io.capstan.runtime.Futures;
import io.capstan.server.storage.StoreException;
import io.capstan.server.storage.files.PrivateFiles;
import io.capstan.server.storage.rocksdb.CheckpointFiles;
import io.capstan.util.Sha256;
import io.capstan.v1.CheckpointFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.OpenOption;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.security.MessageDigest;
import java.util.HexFormat;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongConsumer;

/** The copying of a checkpoint's files from a node to backup storage. Thread-safe. */
final class Copy implements AutoCloseable {
  private static final Set<OpenOption> NEW_FILE =
      Set.of(
          StandardOpenOption.CREATE,
          StandardOpenOption.TRUNCATE_EXISTING,
          StandardOpenOption.WRITE);

  private final NodeCheckpoint from;
  private final BackupStorage to;
  private final LongConsumer copied;

  /** Creates a copy that reports each chunk's size to {@code copied}. */
  Copy(NodeCheckpoint from, BackupStorage to, LongConsumer copied) {
    this.from = from;
    this.to = to;
    this.copied = copied;
  }

  /** Copies one file, or throws {@link StoreException} if it is corrupt on the node. */
  StoredFile file(CheckpointFile file) throws IOException {
    Path incoming = to.incoming();
    try {
      StoredFile stored =
          StoredFile.newBuilder()
              .setName(file.getName())
              .setSize(file.getSize())
              .setFingerprint(HexFormat.of().formatHex(file.getFingerprint().toByteArray()))
              .setSha256(receive(file, incoming))
              .build();
      if (!file.getFingerprint().isEmpty()) {
        CheckpointFiles.verifyChecksums(incoming);
      }
      to.storeIncoming(incoming, BackupRepository.nameOf(stored));
      return stored;
    } finally {
      Files.deleteIfExists(incoming);
    }
  }

  /** Writes a file durably, prefetching the next chunk, and returns its SHA-256 hash. */
  private String receive(CheckpointFile file, Path target) throws IOException {
    MessageDigest hash = Sha256.begin();
    long offset = 0;
    try (FileChannel out = PrivateFiles.open(target, NEW_FILE)) {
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
    return HexFormat.of().formatHex(hash.digest());
  }

  private static void writeFully(FileChannel file, ByteBuffer bytes) throws IOException {
    while (bytes.hasRemaining()) {
      int unused = file.write(bytes);
    }
  }

  /** Releases the checkpoint. */
  @Override
  public void close() {
    Futures.ignoreFailure(from.end());
  }
}
