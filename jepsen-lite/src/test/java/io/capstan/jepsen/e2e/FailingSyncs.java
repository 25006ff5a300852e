package io.capstan.jepsen.e2e;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.capstan.jepsen.cluster.LoopbackNetwork;
import io.capstan.jepsen.cluster.Network;
import io.capstan.jepsen.cluster.NodePlan;
import io.capstan.transport.ChannelFactory;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Nodes whose calls of fsync(2) and fdatasync(2) go through libfiu, which can make them fail.
 *
 * <p>libfiu's own POSIX preloader can deadlock a JVM, so a minimal one replaces it. A new thread's
 * first wrapped call runs dlsym under libfiu's cache lock, while a JNI lookup calls the wrapped
 * malloc under the dynamic linker's lock.
 */
final class FailingSyncs implements Network {
  static final Path PROGRAM = Path.of("/usr/bin/fiu-run");

  private static final Path CONTROL = Path.of("/usr/bin/fiu-ctrl");
  private static final Path LISTENER = Path.of("/usr/lib/fiu/fiu_run_preload.so");

  private final Network loopback = new LoopbackNetwork();
  private final Path pipes;

  /**
   * @param pipes an empty directory with a short path, which is deleted on close
   */
  FailingSyncs(Path pipes) throws IOException, InterruptedException {
    this.pipes = pipes;
    Files.createSymbolicLink(pipes.resolve(LISTENER.getFileName()), LISTENER);
    Path source = pipes.resolve("failing-syncs.c");
    try (var resource = FailingSyncs.class.getResourceAsStream("failing-syncs.c")) {
      Files.copy(Objects.requireNonNull(resource), source);
    }
    run(
        "cc",
        "-shared",
        "-fPIC",
        "-o",
        pipes.resolve("fiu_posix_preload.so").toString(),
        source.toString());
  }

  private static void run(String... command) throws IOException, InterruptedException {
    Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
    String output = new String(process.getInputStream().readAllBytes(), UTF_8);
    assertEquals(0, process.waitFor(), output);
  }

  @Override
  public NodePlan attach(NodePlan plan) {
    List<String> launcher =
        List.of(PROGRAM.toString(), "-l", pipes.toString(), "-x", "-f", prefix(plan.id()));
    return new NodePlan(
        plan.id(),
        plan.ports(),
        plan.directory(),
        plan.settings(),
        plan.systemProperties(),
        launcher);
  }

  private String prefix(String node) {
    return pipes.resolve(node).toString();
  }

  /** Makes all later syncs of the node fail with EIO. */
  void fail(String node) throws IOException, InterruptedException {
    Set<String> processes = processes(node);
    assertFalse(processes.isEmpty(), "no process of " + node + " listens to libfiu");
    for (String call : List.of("fsync", "fdatasync")) {
      for (String process : processes) {
        String command = "enable name=posix/io/sync/" + call;
        run(CONTROL.toString(), "-f", prefix(node), "-c", command, process);
      }
    }
  }

  /** Returns the PIDs of the node's live processes that have a libfiu control pipe. */
  private Set<String> processes(String node) throws IOException {
    try (Stream<Path> files = Files.list(pipes)) {
      return files
          .map(file -> file.getFileName().toString())
          .filter(name -> name.startsWith(node + "-") && name.endsWith(".in"))
          .map(name -> name.substring(node.length() + 1, name.length() - ".in".length()))
          .filter(process -> Files.exists(Path.of("/proc", process)))
          .collect(Collectors.toSet());
    }
  }

  @Override
  public ChannelFactory channels() {
    return loopback.channels();
  }

  @Override
  public void close() {
    loopback.close();
    try {
      Lab.delete(pipes);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
