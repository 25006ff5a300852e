package io.capstan.server.node;

import com.sun.management.OperatingSystemMXBean;
import io.capstan.server.config.ServerConfig;
import io.capstan.server.scheduling.ThreadCounts;
import io.capstan.server.storage.files.FileOps;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Path;

/**
 * The resources that a node may use, within the limits of its container.
 *
 * @param diskBytes the capacity of the data directory's file system, or 0 if unknown
 * @param isShared whether other nodes probably use the same memory
 */
record Machine(
    ThreadCounts threads, long memoryBytes, long heapBytes, long diskBytes, boolean isShared) {
  /** Set by test clusters. Earlier releases ignore a property, but would reject a setting. */
  private static final String SHARED_PROPERTY = "capstan.sharedMachine";

  static Machine measure(ServerConfig config, FileOps files) {
    long heap = Runtime.getRuntime().maxMemory();
    return new Machine(
        ThreadCounts.ofThisMachine(),
        totalMemory(heap),
        heap,
        capacity(files, config.node().directory()),
        config.listen().isLocal() || Boolean.getBoolean(SHARED_PROPERTY));
  }

  private static long totalMemory(long heap) {
    try {
      return ((OperatingSystemMXBean) ManagementFactory.getOperatingSystemMXBean())
          .getTotalMemorySize();
    } catch (RuntimeException | LinkageError | InternalError e) {
      // The runtime lacks jdk.management, or cannot parse the control groups.
      return 4 * heap; // the inverse of the JVM's default
    }
  }

  private static long capacity(FileOps files, Path directory) {
    try {
      return files.totalBytes(directory);
    } catch (IOException e) {
      return 0;
    }
  }
}
