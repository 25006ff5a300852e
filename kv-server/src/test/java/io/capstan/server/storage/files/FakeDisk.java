package io.capstan.server.storage.files;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;

/** An in-memory file system with adjustable free space and injectable failures. */
public final class FakeDisk implements FileOps {
  private final Map<Path, byte[]> files = new ConcurrentHashMap<>();
  private final long totalBytes;
  private volatile long usableBytes;
  private volatile boolean broken;
  private volatile Runnable duringMeasurement = () -> {};

  public FakeDisk(long totalBytes) {
    this.totalBytes = totalBytes;
    this.usableBytes = totalBytes;
  }

  public void free(long bytes) {
    usableBytes = bytes;
  }

  void duringMeasurement(Runnable action) {
    duringMeasurement = action;
  }

  public void breakDown() {
    broken = true;
  }

  @Override
  public long usableBytes(Path path) throws IOException {
    duringMeasurement.run();
    if (broken) {
      throw new IOException("broken disk");
    }
    return usableBytes;
  }

  @Override
  public long totalBytes(Path path) {
    return totalBytes;
  }

  @Override
  public void createDirectories(Path directory) {
    throw new UnsupportedOperationException();
  }

  @Override
  public List<String> list(Path directory) {
    throw new UnsupportedOperationException();
  }

  @Override
  public Optional<byte[]> read(Path file) {
    return Optional.ofNullable(files.get(file));
  }

  @Override
  public void writeAtomically(Path file, byte[] content) {
    files.put(file, content.clone());
  }

  @Override
  public void delete(Path file) {
    files.remove(file);
  }

  @Override
  public Optional<Lock> lock(Path file) {
    throw new UnsupportedOperationException();
  }
}
