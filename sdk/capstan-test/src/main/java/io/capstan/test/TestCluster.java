package io.capstan.test;

import io.capstan.Capstan;
import io.capstan.Keyspaces;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.BeforeEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/**
 * A cluster of local server processes whose nodes can be partitioned, paused and killed. The nodes
 * have their own class path. Requires a Unix-like system, and JUnit 5 or 6 on the class path.
 *
 * <p>Obtain one with {@link CapstanCluster}, or start it in a static field:
 *
 * <pre>
 * &#64;RegisterExtension static final TestCluster CLUSTER = TestCluster.start(3);
 * </pre>
 *
 * <p>As an extension, the cluster heals all faults before each test, and keeps the nodes' logs if a
 * test fails. It runs until {@link #close} or the end of the JVM, so several test classes and a
 * cached Spring context can share it.
 *
 * <p>Thread safety: query methods may be called from any thread. Methods that inject or heal faults
 * must not be called concurrently.
 */
public final class TestCluster implements AutoCloseable, BeforeEachCallback, AfterEachCallback {
  private static final Duration DEADLINE = Duration.ofMinutes(1);
  private static final Set<TestCluster> OPEN = ConcurrentHashMap.newKeySet();

  static {
    Runtime.getRuntime()
        .addShutdownHook(
            new Thread(() -> OPEN.forEach(TestCluster::close), "capstan-test-cleanup"));
  }

  private final Jepsen.TestCluster lifecycle;
  private final Jepsen.FaultyCluster faults;
  private @Nullable Capstan client; // guarded by this

  private TestCluster(Jepsen.TestCluster lifecycle) {
    this.lifecycle = lifecycle;
    this.faults = lifecycle.cluster();
  }

  /**
   * Starts a cluster with the keyspaces {@code strong} and {@code eventual}, and blocks until it is
   * serving.
   *
   * @param nodes the number of nodes: one starts fastest, and three tolerate a fault
   * @param settings settings for every node, each written as {@code key=value}
   * @throws IllegalStateException if the cluster does not become ready; the message gives the cause
   */
  public static TestCluster start(int nodes, String... settings) {
    return launch("cluster", nodes, "", 1, settings, false);
  }

  /**
   * Like {@link #start}, but also supports {@link #hangDisk} and {@link #slowDisk}.
   *
   * @throws IllegalStateException if this is not Linux, or there is no C compiler named {@code cc}
   */
  public static TestCluster startWithDiskFaults(int nodes, String... settings) {
    return launch("cluster", nodes, "", 1, settings, true);
  }

  /**
   * Like {@link #start}, but with {@linkplain CapstanCluster#regions regions}.
   *
   * @throws IllegalArgumentException unless the text is like {@code eu,us,ap} or {@code eu=3,us=3}
   */
  public static TestCluster startInRegions(String regions, String... settings) {
    if (regions.isEmpty()) {
      throw new IllegalArgumentException("name at least one region, as in eu,us,ap");
    }
    return launch("cluster", 1, regions, 1, settings, false);
  }

  static TestCluster launch(
      String name, int nodes, String regions, int shards, String[] settings, boolean diskFaults) {
    Isolation isolation = Isolation.get();
    var clusters = isolation.statics(Jepsen.TestClusters.class, "TestCluster");
    try {
      var cluster =
          new TestCluster(
              clusters.start(
                  name, nodes, regions, shards, settings, diskFaults, isolation.nodeClassPath()));
      OPEN.add(cluster);
      return cluster;
    } catch (IOException e) {
      throw new UncheckedIOException("cannot create the cluster's directory", e);
    }
  }

  /** Returns a shared client with a deadline of one minute. The cluster closes it. */
  public synchronized Capstan client() {
    if (client == null) {
      client = Capstan.builder().seeds(seeds()).deadline(DEADLINE).build();
    }
    return client;
  }

  /**
   * Returns the builder of a client in a region. It reaches other regions through this one's nodes,
   * and so shares their delays and partitions. The caller closes the client.
   *
   * @throws IllegalArgumentException if the cluster has no such region
   */
  public Capstan.Builder clientIn(String region) {
    List<String> local = running().nodesIn(region).stream().map(this::address).toList();
    return Capstan.builder().seeds(local).seedsOnly().region(region).deadline(DEADLINE);
  }

  /** Returns the operations that ensure, list and drop keyspaces. */
  public Keyspaces keyspaces() {
    return client().keyspaces();
  }

  /** Returns the {@code host:port} of every node, for {@code Capstan.builder().seeds(…)}. */
  public List<String> seeds() {
    return running().seeds();
  }

  /**
   * Returns the {@code host:port} of one node. A client with only this seed and {@code seedsOnly()}
   * is on that node's side of a partition.
   */
  public String address(String node) {
    return running().address(node);
  }

  /** Returns the ids of all nodes: {@code n1}, {@code n2} and so on. */
  public List<String> nodes() {
    return running().nodes();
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
  public TestCluster reshard(int shards) {
    var unused = running().reshard(shards);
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
    return running().leader(keyspace);
  }

  /** Returns the ids of all nodes except the {@link #leader}. */
  public List<String> followers(String keyspace) {
    return running().followers(keyspace);
  }

  /**
   * Blocks until every running, unpaused node is serving. A partitioned node may never become
   * ready.
   *
   * @throws IllegalStateException if a node exits or makes no progress for a minute
   */
  public void awaitReady() {
    running().awaitReady();
  }

  /**
   * Partitions the given nodes from all others in both directions, like unplugging a cable:
   * connections stay open, but nothing is delivered. Nodes passed in the same call can still reach
   * each other.
   */
  public void cutOff(String... nodes) {
    running().cutOff(nodes);
  }

  /**
   * Like {@link #cutOff}, with all nodes of a region.
   *
   * @throws IllegalArgumentException if the cluster has no such region
   */
  public void cutOffRegion(String region) {
    cutOff(running().nodesIn(region).toArray(String[]::new));
  }

  /**
   * Silently drops the established connections between nodes, like a firewall that has lost its
   * state. They never deliver anything again; new connections work.
   */
  public void dropConnections() {
    running().dropConnections();
  }

  /**
   * Blocks every sync of a node's disk until {@link #heal} is called.
   *
   * @throws IllegalStateException unless the cluster was started with disk faults
   */
  public void hangDisk(String node) {
    running().hangDisk(node);
  }

  /**
   * Adds a delay to every sync of a node's disk until {@link #heal} is called.
   *
   * @throws IllegalStateException unless the cluster was started with disk faults
   */
  public void slowDisk(String node, Duration delay) {
    running().slowDisk(node, delay);
  }

  /** Heals all partitions and disks. */
  public void heal() {
    running().heal();
  }

  /** Suspends a node's process with SIGSTOP. Its connections stay open. */
  public void pause(String node) {
    running().pause(node);
  }

  /** Resumes a paused node. */
  public void resume(String node) {
    running().resume(node);
  }

  /** Kills a node with SIGKILL. Its files are kept. */
  public void kill(String node) {
    running().kill(node);
  }

  /** Restarts a killed node. Use {@link #awaitReady} to wait until it is serving. */
  public void restart(String node) {
    running().start(node);
  }

  private Jepsen.FaultyCluster running() {
    if (!OPEN.contains(this)) {
      throw new IllegalStateException("this cluster is closed; start a new one");
    }
    return faults;
  }

  /** Heals all faults, and blocks until all nodes are serving. Called by JUnit. */
  @Override
  public synchronized void beforeEach(ExtensionContext context) {
    running().restore();
  }

  /** Keeps the nodes' logs if the test failed. Called by JUnit. */
  @Override
  public synchronized void afterEach(ExtensionContext context) {
    context.getExecutionException().ifPresent(lifecycle::keepLogs);
  }

  /** Kills all nodes and deletes their files, except for the logs of a failed test. Idempotent. */
  @Override
  public synchronized void close() {
    if (OPEN.remove(this)) {
      if (client != null) {
        client.close();
      }
      try {
        lifecycle.end();
      } catch (IOException e) {
        throw new UncheckedIOException("cannot delete the cluster's files", e);
      }
    }
  }
}
