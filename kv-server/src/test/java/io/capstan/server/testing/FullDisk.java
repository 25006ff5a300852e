package io.capstan.server.testing;

import io.capstan.server.storage.files.FileOps;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;

/** The real file system, on a disk that a test can make appear full or hung. */
public final class FullDisk implements FileOps {
  private static final long TOTAL_BYTES = 1_000_000;

  private final FileOps files = FileOps.system();
  private volatile long usableBytes = TOTAL_BYTES;
  private volatile CountDownLatch answering = new CountDownLatch(0);
  private volatile boolean blockedCaller;

  /** Reports no free space from now on. */
  public void fill() {
    usableBytes = 0;
  }

  /** Reports this percentage of the disk as free from now on. The reserve is 25%. */
  public void leave(int percent) {
    usableBytes = TOTAL_BYTES * percent / 100;
  }

  /** Reports the whole disk as free from now on. */
  public void empty() {
    usableBytes = TOTAL_BYTES;
  }

  /** Makes {@link #usableBytes} block until the disk is {@link #release released}. */
  public void hang() {
    answering = new CountDownLatch(1);
  }

  /** Returns true once a call of {@link #usableBytes} has blocked on a hanging disk. */
  public boolean hasBlockedCaller() {
    return blockedCaller;
  }

  /** Unblocks all callers. */
  public void release() {
    answering.countDown();
  }

  @Override
  public long usableBytes(Path path) {
    if (answering.getCount() > 0) {
      blockedCaller = true;
    }
    try {
      answering.await();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    return usableBytes;
  }

  @Override
  public long totalBytes(Path path) {
    return TOTAL_BYTES;
  }

  @Override
  public void createDirectories(Path directory) throws IOException {
    files.createDirectories(directory);
  }

  @Override
  public List<String> list(Path directory) throws IOException {
    return files.list(directory);
  }

  @Override
  public Optional<byte[]> read(Path file) throws IOException {
    return files.read(file);
  }

  @Override
  public void writeAtomically(Path file, byte[] content) throws IOException {
    files.writeAtomically(file, content);
  }

  @Override
  public void delete(Path file) throws IOException {
    files.delete(file);
  }

  @Override
  public Optional<Lock> lock(Path file) throws IOException {
    return files.lock(file);
  }
}
