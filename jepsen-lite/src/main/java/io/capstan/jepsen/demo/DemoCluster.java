package io.capstan.jepsen.demo;

import io.capstan.client.CapstanClient;
import io.capstan.client.shell.CommandFailed;
import io.capstan.client.shell.Terminal;
import io.capstan.client.shell.local.RegionLayout;
import io.capstan.error.CapstanException;
import io.capstan.jepsen.cluster.Await;
import io.capstan.jepsen.cluster.Directories;
import io.capstan.jepsen.cluster.Keyspaces;
import io.capstan.jepsen.cluster.NodePlan;
import io.capstan.jepsen.cluster.ProcessCluster;
import io.capstan.jepsen.cluster.Retried;
import io.capstan.jepsen.cluster.ServerJvm;
import io.capstan.jepsen.cluster.ServerProcess;
import io.capstan.jepsen.nemesis.LinkAction;
import io.capstan.jepsen.network.Disturbance;
import io.capstan.jepsen.network.FaultyNetwork.Canary;
import io.capstan.jepsen.network.Link;
import io.capstan.jepsen.network.proxy.ProxyNetwork;
import io.capstan.jepsen.store.capstan.CapstanTarget;
import io.capstan.runtime.Randoms;
import io.capstan.runtime.Threads;
import io.capstan.runtime.Ticker;
import io.capstan.transport.ChannelFactory;
import io.capstan.v1.KeyspaceOptions;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.stream.Collectors;

/**
 * A cluster in a temporary directory whose links can be cut. The nodes and the directory are
 * removed however this process exits, except that the directory remains after SIGKILL. Confined to
 * one thread.
 */
final class DemoCluster implements AutoCloseable {
  private static final int VOTERS = 3;
  private static final Duration PREFERENCE_MAX = Duration.ofMinutes(2);
  private static final Duration TIMEOUT = Duration.ofSeconds(5);
  private static final Duration ELECTION_MAX = Duration.ofSeconds(20);
  private static final int REMOVALS_MAX = 50;

  private final Terminal terminal;
  private final Path directory;
  private final Optional<RegionLayout> layout;
  private final ProxyNetwork network = new ProxyNetwork(Randoms.system(), Ticker.system(), false);
  private final ProcessCluster cluster;
  private final CapstanTarget target;
  private final Map<String, ChannelFactory> channels = new HashMap<>();
  private final Thread shutdownHook = Threads.daemon("remove-demo", this::end);

  private DemoCluster(
      Terminal terminal, Optional<RegionLayout> layout, int nodes, Map<String, String> settings)
      throws IOException {
    this.terminal = terminal;
    this.directory = Files.createTempDirectory("kv-demo-");
    this.layout = layout;
    layout.ifPresent(network::inRegions);
    Map<String, String> all = new HashMap<>(settings);
    all.putIfAbsent("replication", Integer.toString(nodes));
    this.cluster =
        new ProcessCluster(directory, "demo", nodes, ServerJvm.ofThisProcess(), all, network);
    this.target = new CapstanTarget(cluster, network, TIMEOUT, false);
    Runtime.getRuntime().addShutdownHook(shutdownHook);
  }

  /** Starts a cluster with three voters and the demo's keyspaces, led from the first region. */
  static DemoCluster startInRegions(Terminal terminal, RegionLayout layout) throws IOException {
    Map<String, String> settings = Map.of("replication", Integer.toString(VOTERS));
    return start(
        new DemoCluster(terminal, Optional.of(layout), layout.nodeCount(), settings),
        DemoCluster::bootInRegions);
  }

  /** Starts the nodes, each with the given settings, and waits until they are ready. */
  static DemoCluster start(Terminal terminal, int nodes, Map<String, String> settings)
      throws IOException {
    return start(
        new DemoCluster(terminal, Optional.empty(), nodes, settings),
        DemoCluster::bootWithConsoles);
  }

  private static DemoCluster start(DemoCluster demo, Consumer<DemoCluster> boot) {
    try {
      boot.accept(demo);
      return demo;
    } catch (CommandFailed e) {
      demo.close();
      throw e;
    } catch (IllegalStateException | CapstanException e) {
      demo.close();
      throw CommandFailed.unavailable(
          "the demo cluster did not become ready: " + e.getMessage(), "see: kv doctor");
    }
  }

  private void bootInRegions() {
    target.start();
    try (CapstanClient client = clientBeside(nodes().first())) {
      var unused =
          Retried.get(
              "the leader preference is set",
              () ->
                  client
                      .admin()
                      .setLeaderRegions(layout().regions())
                      .thenApply(done -> true)
                      .toCompletableFuture()
                      .join());
      KeyspaceOptions defaults = KeyspaceOptions.getDefaultInstance();
      for (DemoKeyspace keyspace : DemoKeyspace.values()) {
        Keyspaces.ensure(
            client,
            keyspace.id(),
            () -> client.admin().createKeyspace(keyspace.id(), keyspace.mode(), defaults));
      }
    }
    String home = layout().regions().get(0);
    var unused =
        Await.system()
            .until(
                () -> "the leader is in " + home,
                PREFERENCE_MAX,
                () -> target.leader().filter(layout().nodesIn(home)::contains).isPresent());
  }

  RegionLayout layout() {
    return layout.orElseThrow();
  }

  /** Returns the median time by which the latest canaries exceeded their links' latencies. */
  Duration proxyOverhead() {
    long[] nanos =
        network.canaries().values().stream().mapToLong(Canary::travelledNanos).sorted().toArray();
    return Duration.ofNanos(nanos.length == 0 ? 0 : nanos[nanos.length / 2]);
  }

  /** Starts the nodes, and gives each node's playground the console addresses of all nodes. */
  private void bootWithConsoles() {
    String all =
        consoles().entrySet().stream()
            .map(console -> console.getKey() + "=" + console.getValue())
            .collect(Collectors.joining(","));
    for (ServerProcess node : List.copyOf(cluster.nodes())) {
      cluster.add(node.plan().with("playground-nodes", all));
    }
    target.start();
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

  private NavigableSet<String> nodes() {
    return new TreeSet<>(cluster.nodes().stream().map(ServerProcess::id).toList());
  }

  NavigableSet<String> othersThan(String node) {
    NavigableSet<String> others = nodes();
    others.remove(node);
    return others;
  }

  /** Blocks until the STRONG shard has a leader, and returns the leader. */
  String awaitLeader() {
    long begun = Ticker.system().nanos();
    while (Ticker.system().nanos() - begun < ELECTION_MAX.toNanos()) {
      Optional<String> leader = target.leader();
      if (leader.isPresent()) {
        return leader.get();
      }
      Await.sleep(Await.system().every());
    }
    throw CommandFailed.unavailable("the demo cluster has no leader", "see: kv doctor");
  }

  CapstanTarget target() {
    return target;
  }

  /**
   * Creates a client in the node's region, which prefers that region and reaches the other regions
   * through the node's links. The caller must close it.
   */
  CapstanClient clientBeside(String node) {
    return CapstanClient.builder()
        .seeds(cluster.addresses())
        .region(layout().regionOf(node))
        .clientChannels(channels.computeIfAbsent(node, network::channelsBeside))
        .build();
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
    channels.values().forEach(ChannelFactory::close);
    target.close();
    network.close();
    remove();
  }
}
