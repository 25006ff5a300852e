package io.capstan.backup;

import com.sun.management.OperatingSystemMXBean;
import io.capstan.backup.storage.ScratchDirectory;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Path;
import java.util.Optional;

/**
 * Linux's file system in memory, as a place for the files that await their upload. RocksDB syncs
 * each file and evicts it from the page cache, so elsewhere all rows are written to disk and read
 * back.
 */
final class SharedMemory {
  private static final Path DIRECTORY = Path.of("/dev/shm");

  // The files occupy at most 1.3 GiB, which must be a small share of the memory.
  private static final long SPACE_BYTES_MIN = 4L << 30;
  private static final long MEMORY_BYTES_MIN = 14L << 30;

  private SharedMemory() {}

  /** Returns the directory, unless it is missing or the machine or container is small. */
  static Optional<Path> ifAmple() {
    return ifAmple(DIRECTORY);
  }

  static Optional<Path> ifAmple(Path candidate) {
    try {
      // This deletes the files of a killed restore, which may be why space is short.
      new ScratchDirectory(candidate).close();
    } catch (IOException unusable) {
      return Optional.empty();
    }
    return Optional.of(candidate)
        .filter(directory ->
            directory.toFile().getUsableSpace() >= SPACE_BYTES_MIN
                && memoryBytes() >= MEMORY_BYTES_MIN);
  }

  private static long memoryBytes() {
    try {
      return ManagementFactory.getPlatformMXBean(OperatingSystemMXBean.class).getTotalMemorySize();
    } catch (LinkageError | InternalError | RuntimeException e) {
      return 0; // The runtime lacks jdk.management, or cannot parse the control groups.
    }
  }
}
