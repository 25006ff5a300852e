package io.capstan.jepsen.junit;

import io.capstan.client.shell.local.RegionLayout;
import io.capstan.jepsen.cluster.Directories;
import io.capstan.jepsen.cluster.Resharder;
import io.capstan.jepsen.cluster.ServerJvm;
import io.capstan.jepsen.cluster.SyncDelay;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.stream.Stream;

/**
 * The cluster of one test or test class. capstan-test calls its methods by reflection. Not
 * thread-safe.
 */
final class TestCluster {
  private final FaultyCluster cluster;
  private final Path directory;
  private boolean failed;

  private TestCluster(FaultyCluster cluster, Path directory) {
    this.cluster = cluster;
    this.directory = directory;
  }

  /** Starts a cluster in a directory named after the test, and blocks until it is serving. */
  static TestCluster start(String test, CapstanCluster annotation) throws IOException {
    return start(
        test,
        annotation.nodes(),
        annotation.regions(),
        annotation.shards(),
        annotation.settings(),
        annotation.diskFaults(),
        ServerJvm.ofThisProcess());
  }

  /** Starts nodes with their own class path. This is the entry point of capstan-test. */
  static TestCluster start(
      String test,
      int nodes,
      String regions,
      int shards,
      String[] settings,
      boolean diskFaults,
      String classPath)
      throws IOException {
    return start(test, nodes, regions, shards, settings, diskFaults, ServerJvm.of(classPath));
  }

  private static TestCluster start(
      String test,
      int nodes,
      String regions,
      int shards,
      String[] settings,
      boolean diskFaults,
      ServerJvm jvm)
      throws IOException {
    if (nodes < 1) {
      throw new IllegalArgumentException("a cluster needs at least one node, not " + nodes);
    }
    Resharder.requireShardCount(shards);
    Map<String, String> parsed = Settings.of(settings);
    RegionLayout layout = regions.isEmpty() ? null : RegionLayout.parse(regions);
    Path all = Files.createDirectories(output().resolve("capstan-clusters"));
    Path directory = Files.createTempDirectory(all, test + "-");
    ServerJvm chosen = diskFaults ? SyncDelay.install(jvm, directory) : jvm;
    FaultyCluster cluster =
        FaultyCluster.start(
            directory, layout == null ? nodes : layout.nodeCount(), layout, chosen, parsed);
    try {
      // The default must not merge the shards that the setting strong-shards has created.
      return new TestCluster(shards == 1 ? cluster : cluster.reshard(shards), directory);
    } catch (RuntimeException e) {
      cluster.close();
      throw e;
    }
  }

  /** Returns the build output directory, or the temporary directory if there is none. */
  private static Path output() {
    return Stream.of("target", "build")
        .map(Path::of)
        .filter(Files::isDirectory)
        .findFirst()
        .orElse(Path.of(System.getProperty("java.io.tmpdir")))
        .toAbsolutePath();
  }

  FaultyCluster cluster() {
    return cluster;
  }

  /** Marks the nodes' logs to be kept, and attaches their location to the failure. */
  void keepLogs(Throwable failure) {
    failed = true;
    failure.addSuppressed(new KeptLogs(directory));
  }

  /** Stops the cluster and deletes its files, keeping the logs if a test failed. */
  void end() throws IOException {
    cluster.close();
    if (!failed) {
      Directories.remove(directory);
      return;
    }
    for (String node : cluster.nodes()) {
      Directories.remove(directory.resolve(node).resolve("data"));
    }
  }
}
