package io.capstan.jepsen.demo;

import io.capstan.client.shell.Terminal;
import java.io.IOException;
import java.util.Map;
import java.util.concurrent.CountDownLatch;

/** An interactive cluster in which the user injects faults from the nodes' consoles. */
final class InteractiveCluster {
  private final Terminal terminal;
  private final int nodes;

  InteractiveCluster(Terminal terminal, int nodes) {
    this.terminal = terminal;
    this.nodes = nodes;
  }

  /** Runs until the process is terminated. */
  void run() throws IOException {
    print(nodes + " nodes are starting in a temporary directory.");
    try (LinkCutter cutter = new LinkCutter();
        DemoCluster cluster =
            DemoCluster.start(
                terminal,
                nodes,
                Map.of("playground", "true", "playground-links", cutter.address()))) {
      cluster.serve(cutter);
      print("The nodes are ready. Open one of their consoles in a browser:");
      cluster.consoles().forEach((id, address) -> print("  %s  http://%s/".formatted(id, address)));
      print("Use its playground to put and get rows through any node, and to isolate nodes.");
      print("Press Ctrl-C to stop the cluster and remove its directory.");
      new CountDownLatch(1).await();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private void print(String line) {
    terminal.out().println(line);
    terminal.out().flush();
  }
}
