package io.capstan.jepsen.junit;

import io.capstan.client.CapstanClient;
import io.capstan.client.routing.ClusterView;
import io.capstan.client.shell.CommandFailed;
import io.capstan.client.shell.local.RegionLayout;
import io.capstan.jepsen.cluster.ClusterProbe;
import io.capstan.jepsen.cluster.Keyspaces;
import io.capstan.jepsen.cluster.ProcessCluster;
import io.capstan.jepsen.cluster.Resharder;
import io.capstan.jepsen.cluster.ServerJvm;
import io.capstan.jepsen.cluster.ServerProcess;
import io.capstan.jepsen.cluster.SyncDelay;
import io.capstan.jepsen.network.Disturbance;
import io.capstan.jepsen.network.Link;
import io.capstan.jepsen.network.proxy.ProxyNetwork;
import io.capstan.jepsen.store.capstan.CapstanTarget;
import io.capstan.runtime.Randoms;
import io.capstan.runtime.Ticker;
import io.capstan.v1.KeyspaceOptions;
import io.capstan.v1.Mode;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * A cluster of local server processes whose nodes can be partitioned, paused and killed. JUnit
 * tests obtain one with {@link CapstanCluster}.
 *
 * <p>Any ordinary client in any process on this machine can connect. Partitions affect only traffic
 * between nodes, so clients can always reach every running node. The servers are killed when this
 * process exits for any reason.
 *
 * <p>To create a keyspace from a {@code KeyspaceSpec}, call {@code keyspaces().ensure(spec)} on a
 * {@code Capstan} client of {@link #seeds}, or on capstan-test's {@code TestCluster}.
 *
 * <p>Thread safety: query methods may be called from any thread. Methods that inject or heal faults
 * must not be called concurrently.
 */
public final class FaultyCluster implements AutoCloseable {
  private static final String ID = "test";
  private static final Duration REQUEST_MAX = Duration.ofSeconds(5);
  private static final Duration CHANGE_MAX = Duration.ofMinutes(1);

  private final ProxyNetwork network;
  private final @Nullable RegionLayout regions;
  private final ProcessCluster cluster;
  private final CapstanTarget target;
  private final CapstanClient client;

  private FaultyCluster(
      Path directory,
      int nodes,
      @Nullable RegionLayout regions,
      ServerJvm jvm,
      Map<String, String> settings) {
    ProxyNetwork proxies = ProxyNetwork.forAnyClient(Randoms.system(), Ticker.system());
    this.network = regions == null ? proxies : proxies.inRegions(regions);
    this.regions = regions;
    this.cluster = new ProcessCluster(directory, ID, nodes, jvm, settings, network);
    this.target = new CapstanTarget(cluster, network, REQUEST_MAX, false);
    this.client = CapstanClient.builder().seeds(seeds()).build();
  }

  /**
   * Starts a cluster without JUnit, and blocks until it is serving. The caller closes it.
   *
   * @param directory where the nodes store their data and logs
   * @param settings settings for every node, by key; see docs/reference/configuration.md
   * @throws IllegalStateException if the cluster does not become ready; the message gives the cause
   */
  public static FaultyCluster start(Path directory, int nodes, Map<String, String> settings) {
    return start(directory, nodes, null, ServerJvm.ofThisProcess(), settings);
  }

  /**
   * Starts a cluster like {@link #start(Path, int, Map)} that also supports {@link #hangDisk} and
   * {@link #slowDisk}.
   *
   * @throws IllegalStateException if this is not Linux, or there is no C compiler named {@code cc}
   */
  public static FaultyCluster startWithDiskFaults(
      Path directory, int nodes, Map<String, String> settings) {
    ServerJvm jvm = SyncDelay.install(ServerJvm.ofThisProcess(), directory);
    return start(directory, nodes, null, jvm, settings);
  }

  static FaultyCluster start(
      Path directory,
      int nodes,
      @Nullable RegionLayout regions,
      ServerJvm jvm,
      Map<String, String> settings) {
    FaultyCluster started = new FaultyCluster(directory, nodes, regions, jvm, settings);
    try {
      started.restore();
      return started;
    } catch (RuntimeException e) {
      started.close();
      throw e;
    }
  }

  /** Returns the {@code host:port} of every node, for {@code Capstan.builder().seeds(…)}. */
  public List<String> seeds() {
    return cluster.addresses();
  }

  /**
   * Returns the {@code host:port} of one node. A client with only this seed and {@code seedsOnly()}
   * is on that node's side of a partition.
   */
  public String address(String node) {
    return cluster.node(node).address();
  }

  /** Returns the ids of all nodes: {@code n1}, {@code n2} and so on. */
  public List<String> nodes() {
    return cluster.nodes().stream().map(ServerProcess::id).toList();
  }

  /**
   * Returns the ids of a region's nodes.
   *
   * @throws IllegalArgumentException if the cluster has no such region
   */
  public List<String> nodesIn(String region) {
    if (regions == null || !regions.regions().contains(region)) {
      throw new IllegalArgumentException(
          "the cluster has no region '%s'; it has %s"
              .formatted(region, regions == null ? "none" : regions.regions()));
    }
    return regions.nodesIn(region);
  }

  /**
   * Creates a STRONG keyspace unless the name exists, and blocks until all nodes know it. The
   * keyspace {@code strong} exists by default.
   */
  public void createStrongKeyspace(String name) {
    create(name, Mode.MODE_STRONG);
  }

  /**
   * Creates an EVENTUAL keyspace unless the name exists, and blocks until all nodes know it. The
   * keyspace {@code eventual} exists by default.
   */
  public void createEventualKeyspace(String name) {
    create(name, Mode.MODE_EVENTUAL);
  }

  private void create(String name, Mode mode) {
    Keyspaces.ensure(
        client,
        name,
        () -> client.admin().createKeyspace(name, mode, KeyspaceOptions.getDefaultInstance()));
    try (var probe = new ClusterProbe(cluster, REQUEST_MAX)) {
      probe.awaitKeyspace(name, CHANGE_MAX);
    }
  }

  /**
   * Splits or merges the STRONG shards into {@code shards} equal ones, and blocks until they serve.
   * Clients keep working meanwhile. As in production, pinned keyspaces and those with history stay
   * in the first shard. Later tests of this cluster see the change.
   *
   * @return this cluster
   * @throws IllegalArgumentException unless {@code shards} is between 1 and 64
   * @throws IllegalStateException if the change does not finish, as during a fault
   */
  public FaultyCluster reshard(int shards) {
    new Resharder(client).rebalanceAndWait(shards);
    awaitReady();
    return this;
  }

  /**
   * Returns the id of a STRONG keyspace's leader, waiting up to a minute for one. If there are
   * several shards, returns the leader of the first.
   *
   * @throws IllegalArgumentException if the keyspace is EVENTUAL and therefore has no leader
   * @throws IllegalStateException if there is no leader after a minute
   */
  public String leader(String keyspace) {
    if (view().isEventual(keyspace)) {
      throw new IllegalArgumentException(
          keyspace + " is an EVENTUAL keyspace, which has no leader");
    }
    return ClusterProbe.awaitLeader(keyspace, CHANGE_MAX, target::leader);
  }

  /** Returns the ids of all nodes except the {@link #leader}. */
  public List<String> followers(String keyspace) {
    String leader = leader(keyspace);
    return nodes().stream().filter(node -> !node.equals(leader)).toList();
  }

  private ClusterView view() {
    return client.admin().latestCluster().toCompletableFuture().join();
  }

  /**
   * Blocks until every running, unpaused node is serving. A partitioned node may never become
   * ready.
   *
   * @throws IllegalStateException if a node exits or makes no progress for a minute
   */
  public void awaitReady() {
    for (ServerProcess node : cluster.nodes()) {
      if (node.isAlive() && !node.isPaused()) {
        awaitReady(node);
      }
    }
  }

  private void awaitReady(ServerProcess node) {
    try {
      cluster.awaitReady(node.id());
    } catch (CommandFailed e) {
      // The cause has no stack trace.
      throw new IllegalStateException(e.getMessage() + "\n" + e.hint());
    }
  }

  /**
   * Partitions the given nodes from all others in both directions, like unplugging a cable:
   * connections stay open, but nothing is delivered. Nodes passed in the same call can still reach
   * each other.
   */
  public void cutOff(String... nodes) {
    Set<String> side = Arrays.stream(nodes).map(this::requireNode).collect(Collectors.toSet());
    Set<String> others = new HashSet<>(nodes());
    others.removeAll(side);
    Set<Link> links = new HashSet<>();
    side.forEach(node -> links.addAll(Link.around(node, others)));
    network.disturb(links, new Disturbance.Cut());
  }

  private String requireNode(String node) {
    return cluster.node(node).id();
  }

  /**
   * Silently drops the established connections between nodes, like a firewall that has lost its
   * state. They never deliver anything again; new connections work.
   */
  public void dropConnections() {
    var unused = network.dropConnections();
  }

  /**
   * Blocks every sync of a node's disk until {@link #heal} is called.
   *
   * @throws IllegalStateException unless {@link CapstanCluster#diskFaults} is set
   */
  public void hangDisk(String node) {
    slowDisk(node, SyncDelay.FOREVER);
  }

  /**
   * Adds a delay to every sync of a node's disk until {@link #heal} is called.
   *
   * @throws IllegalStateException unless {@link CapstanCluster#diskFaults} is set
   */
  public void slowDisk(String node, Duration delay) {
    target
        .syncs(node)
        .orElseThrow(() ->
            new IllegalStateException(
                "disk faults are disabled; use @CapstanCluster(diskFaults = true) or startWithDiskFaults"))
        .set(delay);
  }

  /** Heals all partitions and disks. */
  public void heal() {
    network.heal();
    nodes().forEach(node -> target.syncs(node).ifPresent(SyncDelay::clear));
  }

  /** Suspends a node's process with SIGSTOP. Its connections stay open. */
  public void pause(String node) {
    cluster.node(node).pause();
  }

  /** Resumes a paused node. */
  public void resume(String node) {
    cluster.node(node).resume();
  }

  /** Kills a node with SIGKILL. Its files are kept. */
  public void kill(String node) {
    cluster.node(node).kill();
  }

  /** Restarts a killed node. Use {@link #awaitReady} to wait until it is serving. */
  public void start(String node) {
    cluster.node(node).start();
  }

  /** Heals all faults and blocks until all nodes are serving. */
  void restore() {
    heal();
    for (ServerProcess node : cluster.nodes()) {
      if (!node.isAlive()) {
        node.start();
      } else if (node.isPaused()) {
        node.resume();
      }
    }
    awaitReady();
  }

  /** Kills all nodes. The directory is kept. */
  @Override
  public void close() {
    client.close();
    target.close();
    network.close();
  }
}
