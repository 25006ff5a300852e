package io.capstan.jepsen.demo;

import io.capstan.client.shell.CommandFailed;
import io.capstan.client.shell.Terminal;
import io.capstan.jepsen.cluster.Directories;
import io.capstan.jepsen.cluster.NodePlan;
import io.capstan.jepsen.cluster.ProcessCluster;
import io.capstan.jepsen.cluster.ServerJvm;
import io.capstan.jepsen.cluster.ServerProcess;
import io.capstan.jepsen.nemesis.Disturbance;
import io.capstan.jepsen.nemesis.Link;
import io.capstan.jepsen.nemesis.LinkAction;
import io.capstan.jepsen.nemesis.ProxyNetwork;
import io.capstan.jepsen.store.capstan.CapstanTarget;
import io.capstan.runtime.Randoms;
import io.capstan.runtime.Threads;
import io.capstan.runtime.Ticker;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;

/**
 * A cluster in a temporary directory whose links can be cut. The nodes and the directory are
 * removed however this process exits, except that the directory remains after SIGKILL. Confined to
 * one thread.
 */
final class DemoCluster implements AutoCloseable {
  private static final int NODES = 3;
  private static final Duration TIMEOUT = Duration.ofSeconds(5);
  private static final int REMOVALS_MAX = 50;

  private final Terminal terminal;
  private final Path directory;
  private final ProxyNetwork network = new ProxyNetwork(Randoms.system(), Ticker.system(), false);
  private final ProcessCluster cluster;
  private final CapstanTarget target;
  private final Thread shutdownHook = Threads.daemon("remove-demo", this::end);

  private DemoCluster(Terminal terminal, Path directory, int nodes, Map<String, String> settings) {
    this.terminal = terminal;
    this.directory = directory;
    Map<String, String> all = new HashMap<>(settings);
    all.put("replication", Integer.toString(nodes));
    this.cluster =
        new ProcessCluster(directory, "demo", nodes, ServerJvm.ofThisProcess(), all, network);
    this.target = new CapstanTarget(cluster, network, TIMEOUT, false);
    Runtime.getRuntime().addShutdownHook(shutdownHook);
  }

  static DemoCluster start(Terminal terminal) throws IOException {
    return start(terminal, NODES, Map.of());
  }

  /** Starts the nodes, each with the given settings, and waits until they are ready. */
  static DemoCluster start(Terminal terminal, int nodes, Map<String, String> settings)
      throws IOException {
    Path directory = Files.createTempDirectory("kv-demo-");
    var demo = new DemoCluster(terminal, directory, nodes, settings);
    try {
      demo.introduceConsoles();
      demo.target.start();
      return demo;
    } catch (CommandFailed e) {
      demo.close();
      throw e;
    } catch (IllegalStateException e) {
      demo.close();
      throw CommandFailed.unavailable(
          "the demo cluster did not become ready: " + e.getMessage(), "see: kv doctor");
    }
  }

  /** Configures each node's playground with the console addresses of all nodes. */
  private void introduceConsoles() {
    String all =
        consoles().entrySet().stream()
            .map(console -> console.getKey() + "=" + console.getValue())
            .collect(Collectors.joining(","));
    for (ServerProcess node : List.copyOf(cluster.nodes())) {
      cluster.add(node.plan().with("playground-nodes", all));
    }
  }

  /** Returns the {@code host:port} of each node's console, which link faults do not affect. */
  Map<String, String> consoles() {
    Map<String, String> consoles = new TreeMap<>();
    for (ServerProcess node : cluster.nodes()) {
      consoles.put(node.id(), NodePlan.HOST + ":" + node.plan().ports().admin());
    }
    return consoles;
  }

  /** Starts the cutter, through which the nodes' playgrounds inject faults into this cluster. */
  void serve(LinkCutter cutter) {
    cutter.serve(network, cluster.nodes());
  }

  Path directory() {
    return directory;
  }

  Set<String> nodes() {
    return new TreeSet<>(cluster.nodes().stream().map(ServerProcess::id).toList());
  }

  CapstanTarget target() {
    return target;
  }

  /** Creates a client with the same connectivity as the given node. The caller must close it. */
  Side side(String node, Set<String> others, String strongRow) {
    List<String> seeds = cluster.addresses();
    return new Side(node, others, strongRow, seeds, network.channelsBeside(node));
  }

  /** Returns an action that cuts the given links and observes whether they are cut. */
  LinkAction cut(Set<Link> links) {
    return new LinkAction(
        network, Ticker.system(), List.copyOf(nodes()), links, new Disturbance.Cut());
  }

  private void end() {
    terminal.say("kv: demo interrupted; killing its nodes and removing their directory");
    cluster.killAll();
    remove();
  }

  /** Removes the directory, retrying because a node that is starting may still create files. */
  private void remove() {
    for (int attempt = 1; Files.exists(directory); attempt++) {
      try {
        Directories.remove(directory);
      } catch (IOException e) {
        cluster.killAll();
        if (attempt == REMOVALS_MAX) {
          terminal.warn(directory + " could not be removed: " + e);
          return;
        }
      }
    }
  }

  @Override
  public void close() {
    try {
      Runtime.getRuntime().removeShutdownHook(shutdownHook);
    } catch (IllegalStateException ending) {
      return; // the shutdown hook does the same cleanup
    }
    target.close();
    network.close();
    remove();
  }
}
