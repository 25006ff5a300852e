package io.capstan.server.storage.files;

import java.io.IOException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;

/** The file operations that a node performs outside its stores. Thread-safe. */
public interface FileOps {
  /** Returns the implementation backed by the real file system. */
  static FileOps system() {
    return new SystemFileOps();
  }

  /** Durably creates an owner-only directory and its parents. An existing one is unchanged. */
  void createDirectories(Path directory) throws IOException;

  /** Returns the names of a directory's entries, in no particular order. */
  List<String> list(Path directory) throws IOException;

  /** Returns a file's entire content, or empty if the file does not exist. */
  Optional<byte[]> read(Path file) throws IOException;

  /** Returns a part of a file. Throws if the file does not exist or is too short. */
  default byte[] read(Path file, int offset, int length) throws IOException {
    return read(file)
        .filter(content -> content.length - offset >= length)
        .map(content -> Arrays.copyOfRange(content, offset, offset + length))
        .orElseThrow(() -> new IOException(file + " is missing or too short"));
  }

  /**
   * Atomically creates or replaces a file. On return, the new content is durable. After a failure
   * or power loss, the file has either its old or its new content, never a mix.
   */
  void writeAtomically(Path file, byte[] content) throws IOException;

  /** Deletes a file if it exists. */
  void delete(Path file) throws IOException;

  /** Returns the bytes available to this process on the disk that holds the path. */
  long usableBytes(Path path) throws IOException;

  /** Returns the capacity in bytes of the disk that holds the path. */
  long totalBytes(Path path) throws IOException;

  /**
   * Acquires an exclusive lock on a file, creating the file if needed. The lock is released by
   * {@link Lock#close} or when the process exits for any reason.
   *
   * @return the lock, or empty if this or another process already holds it
   */
  Optional<Lock> lock(Path file) throws IOException;

  interface Lock extends AutoCloseable {
    @Override
    void close() throws IOException;
  }
}
