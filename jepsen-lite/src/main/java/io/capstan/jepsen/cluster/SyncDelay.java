package io.capstan.jepsen.cluster;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * A delay of every {@code fsync} and {@code fdatasync} call of one server process, including those
 * inside RocksDB and Ratis. A preloaded C library applies it, so it works with any release.
 *
 * <p>The library reads the delay in milliseconds from {@code sync.delay} in the node's directory,
 * and creates {@code sync.hit} when it delays a call.
 *
 * @param directory the node's working directory
 */
public record SyncDelay(Path directory) {
  /** The delay of a hung disk, whose syncs return only after {@link #clear}. */
  public static final Duration FOREVER = Duration.ofDays(365);

  private static final String LIBRARY = "sync-delay.so";
  private static final String DELAY = "sync.delay";
  private static final String HIT = "sync.hit";

  /**
   * Compiles the library, and returns a JVM whose servers preload it.
   *
   * @param cluster the parent of the nodes' directories
   * @throws IllegalStateException if this is not Linux, or there is no working C compiler
   */
  public static ServerJvm install(ServerJvm jvm, Path cluster) {
    Linux.require("a hung or very slow disk", "pause the node instead");
    try {
      NativeSource.compile(
          SyncDelay.class.getResource("sync-delay.c"),
          Files.createDirectories(cluster).resolve(LIBRARY),
          "-shared",
          "-fPIC");
    } catch (IOException e) {
      throw new IllegalStateException(
          "hung and very slow disks need a C compiler named cc (on Debian, install gcc and libc6-dev): "
              + e.getMessage(),
          e);
    }
    // The path is relative, because LD_PRELOAD cannot escape spaces and colons.
    return jvm.withLauncher(List.of("env", "LD_PRELOAD=../" + LIBRARY));
  }

  /** Returns the node's delay, or empty if {@link #install} was not called for its cluster. */
  public static Optional<SyncDelay> of(NodePlan node) {
    return Optional.of(node.directory())
        .filter(directory -> Files.exists(directory.resolveSibling(LIBRARY)))
        .map(SyncDelay::new);
  }

  /** Delays all syncs until {@link #clear} is called, even if the node restarts. */
  public void set(Duration delay) {
    try {
      Files.deleteIfExists(directory.resolve(HIT));
      Path staged =
          Files.writeString(directory.resolve(DELAY + ".new"), Long.toString(delay.toMillis()));
      Files.move(staged, directory.resolve(DELAY), StandardCopyOption.ATOMIC_MOVE);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Returns true if a sync has been delayed since the last call of {@link #set}. */
  public boolean wasHit() {
    return Files.exists(directory.resolve(HIT));
  }

  /** Ends the delay. Pending syncs continue within 20 ms. */
  public void clear() {
    try {
      Files.deleteIfExists(directory.resolve(DELAY));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
