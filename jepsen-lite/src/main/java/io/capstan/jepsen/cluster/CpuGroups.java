package io.capstan.jepsen.cluster;

import io.capstan.runtime.Threads;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;

/**
 * One Linux control group (v1 or v2) per node, which limits the node's CPU time. The groups are
 * children of this process's own group, which is never changed. They are removed on close or when
 * this JVM exits. Thread-safe.
 */
public final class CpuGroups implements AutoCloseable {
  private static final String V1_QUOTA = "cpu.cfs_quota_us";
  private static final String V2_QUOTA = "cpu.max";
  private static final Duration REMOVAL_MAX = Duration.ofSeconds(10);

  private final List<Path> groups = new CopyOnWriteArrayList<>();
  private final Thread atExit = Threads.daemon("remove-cgroups", this::removeAll);

  public CpuGroups() {
    Runtime.getRuntime().addShutdownHook(atExit);
  }

  /**
   * Creates a group without a limit, and returns a command prefix that runs a program in it. A JVM
   * observes only the limit of the group in which it has started.
   *
   * @throws IOException if this process may not create groups with the CPU controller
   */
  public List<String> create(String node) throws IOException {
    Optional<String> unsupported = Linux.missing("a CPU limit", "run without one");
    if (unsupported.isPresent()) {
      throw new IOException(unsupported.get());
    }
    Path parent = ownGroup(Files.readAllLines(Path.of("/proc/self/cgroup")));
    Path group = parent.resolve("capstan-" + ProcessHandle.current().pid() + "-" + node);
    groups.add(Files.createDirectory(group));
    if (Files.exists(group.resolve(V2_QUOTA))) {
      // In v2, a group with processes can share the CPU controller only with threaded children.
      Files.writeString(group.resolve("cgroup.type"), "threaded");
    } else if (!Files.exists(group.resolve(V1_QUOTA))) {
      throw new IOException("the CPU controller is not enabled for the children of " + parent);
    }
    return List.of(
        "sh", "-c", "echo $$ > \"$0\" && exec \"$@\"", group.resolve("cgroup.procs").toString());
  }

  /** Returns the directory of the CPU controller's group, given {@code /proc/self/cgroup}. */
  static Path ownGroup(List<String> lines) throws IOException {
    Optional<Path> unified = Optional.empty();
    for (String line : lines) {
      String[] fields = line.split(":", 3);
      if (List.of(fields[1].split(",", -1)).contains("cpu")) {
        return Path.of("/sys/fs/cgroup", fields[1], fields[2]);
      } else if (fields[1].isEmpty()) {
        unified = Optional.of(Path.of("/sys/fs/cgroup", fields[2]));
      }
    }
    return unified.orElseThrow(() -> new IOException("this process has no CPU control group"));
  }

  /** Limits each group to {@code quota} of CPU time per {@code period}. */
  public void limit(Duration quota, Duration period) throws IOException {
    String quotaMicros = Long.toString(quota.toNanos() / 1_000);
    String periodMicros = Long.toString(period.toNanos() / 1_000);
    for (Path group : groups) {
      if (Files.exists(group.resolve(V2_QUOTA))) {
        Files.writeString(group.resolve(V2_QUOTA), quotaMicros + " " + periodMicros);
      } else {
        Files.writeString(group.resolve("cpu.cfs_period_us"), periodMicros);
        Files.writeString(group.resolve(V1_QUOTA), quotaMicros);
      }
    }
  }

  /** Removes the groups, which the kernel refuses until their processes have exited. */
  private void removeAll() {
    var unused =
        Await.system()
            .until(
                () -> "these control groups are removed: " + groups,
                REMOVAL_MAX,
                () -> {
                  groups.removeIf(group -> group.toFile().delete());
                  return groups.isEmpty();
                });
  }

  @Override
  public void close() {
    removeAll();
    try {
      Runtime.getRuntime().removeShutdownHook(atExit);
    } catch (IllegalStateException shuttingDown) {
      // The shutdown hook is running or has already run.
    }
  }
}
