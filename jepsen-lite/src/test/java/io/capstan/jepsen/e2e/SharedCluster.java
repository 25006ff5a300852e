package io.capstan.jepsen.e2e;

import io.capstan.jepsen.cluster.LoopbackNetwork;
import io.capstan.jepsen.cluster.ProcessCluster;
import io.capstan.jepsen.cluster.ServerJvm;
import io.capstan.jepsen.cluster.ServerProcess;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.extension.ExtensionContext;

/**
 * A three-node cluster with default settings that the tests of one JVM use in turn, through {@link
 * Lab#sharedCluster}. A test may kill, restart and pause its nodes, but must not change their
 * files, the membership or another test's rows.
 *
 * <p>Thread safety: for one test at a time.
 */
final class SharedCluster implements AutoCloseable {
  /**
   * The {@code @Order} of every class that uses the shared cluster. These classes run last, so the
   * cluster starts once and never runs beside another one.
   */
  static final int CLASS_ORDER = Integer.MAX_VALUE;

  private record Running(ProcessCluster cluster, LoopbackNetwork network, Path directory) {}

  private @Nullable Running running;

  /** Returns the instance of this JVM. JUnit closes it after the last test. */
  static SharedCluster of(ExtensionContext context) {
    return context
        .getStore(ExtensionContext.StoreScope.LAUNCHER_SESSION, ExtensionContext.Namespace.GLOBAL)
        .getOrComputeIfAbsent(SharedCluster.class, key -> new SharedCluster(), SharedCluster.class);
  }

  /**
   * Returns the cluster with no node paused. The caller starts the nodes that do not run.
   *
   * @param directory where the nodes' files go if there is no cluster yet
   */
  ProcessCluster acquire(Path directory) throws IOException {
    if (running == null) {
      Lab.delete(directory);
      LoopbackNetwork network = new LoopbackNetwork();
      ServerJvm jvm = ServerJvm.ofThisProcess();
      ProcessCluster cluster =
          new ProcessCluster(directory, Lab.CLUSTER, 3, jvm, Map.of(), network);
      running = new Running(cluster, network, directory);
    }
    ProcessCluster cluster = running.cluster();
    cluster.nodes().stream().filter(ServerProcess::isPaused).forEach(ServerProcess::resume);
    return cluster;
  }

  /** Stops the cluster after a failed test and keeps its files. The next test gets a new one. */
  void abandon() {
    if (running != null) {
      System.out.println("[kept] " + running.directory().toAbsolutePath());
      stop(running);
    }
  }

  /** Stops the cluster, if it runs, and deletes its files. */
  @Override
  public void close() throws IOException {
    if (running != null) {
      Path directory = running.directory();
      stop(running);
      Lab.delete(directory);
    }
  }

  private void stop(Running stopped) {
    running = null;
    stopped.cluster().close();
    stopped.network().close();
  }
}
