package io.capstan.server.bulk;

import com.google.protobuf.MessageLite;
import com.google.protobuf.Parser;
import io.capstan.server.storage.files.FileOps;
import io.capstan.util.DurableFiles;
import io.capstan.v1.Chunk;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;

/**
 * A file that holds one checksummed record, and whose presence validates the rest of its directory.
 */
public record RecordFile(FileOps files, Path path) {
  public void write(MessageLite value) throws IOException {
    files.writeAtomically(path, Chunks.of(value.toByteString()).toByteArray());
  }

  /** Returns the record, or empty if the file is absent or corrupt. */
  public <T> Optional<T> read(Parser<T> parser) throws IOException {
    Optional<byte[]> bytes = files.read(path).filter(content -> content.length > 0);
    try {
      return bytes.isEmpty()
          ? Optional.empty()
          : Optional.of(parser.parseFrom(Chunks.verified(Chunk.parseFrom(bytes.get()))));
    } catch (IOException corrupt) {
      return Optional.empty();
    }
  }

  /** Deletes the file durably, if it exists. */
  public void delete() throws IOException {
    if (Files.exists(path)) {
      files.delete(path);
      DurableFiles.syncDirectoryOf(path);
    }
  }
}
