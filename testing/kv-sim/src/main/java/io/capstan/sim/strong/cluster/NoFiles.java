package io.capstan.sim.strong.cluster;

import io.capstan.server.storage.files.FileOps;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/** An empty file system with ample space. The simulated parts of a node write only rows. */
final class NoFiles implements FileOps {
  private static final long BYTES = 1L << 40;

  @Override
  public long usableBytes(Path path) {
    return BYTES;
  }

  @Override
  public long totalBytes(Path path) {
    return BYTES;
  }

  @Override
  public List<String> list(Path directory) {
    return List.of();
  }

  @Override
  public Optional<byte[]> read(Path file) {
    return Optional.empty();
  }

  @Override
  public void delete(Path file) {}

  @Override
  public void createDirectories(Path directory) {
    throw new UnsupportedOperationException();
  }

  @Override
  public void writeAtomically(Path file, byte[] content) {
    throw new UnsupportedOperationException();
  }

  @Override
  public Optional<Lock> lock(Path file) {
    throw new UnsupportedOperationException();
  }
}
