package io.capstan.jepsen.cluster;

import io.capstan.client.shell.CommandFailed;
import io.capstan.client.shell.local.RegionLayout;
import io.capstan.runtime.Randoms;
import io.capstan.transport.ChannelFactory;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * A cluster of local server processes named {@code n1}, {@code n2} and so on, each with its own
 * ports and directory. No server outlives this process.
 *
 * <p>Thread safety: {@link #add}, {@link #awaitReady} and {@link #close} must be called from one
 * thread. The returned nodes may be shared between threads.
 */
public final class ProcessCluster implements AutoCloseable {
  private final Path directory;
  private final String clusterId;
  private final ServerJvm jvm;
  private final Map<String, String> settings;
  private final FreePorts ports = new FreePorts(Randoms.system());
  private final ProcessGroup members = new ProcessGroup();
  private final Network network;
  private final ChannelFactory channels;
  private final Readiness readiness;
  private final AtomicBoolean startedBefore = new AtomicBoolean();

  /**
   * Configures a cluster without starting it.
   *
   * @param directory the parent of the nodes' directories
   * @param nodes the number of initial members
   * @param settings settings for every node by key, in addition to the generated ones
   * @param network the network between the nodes; the caller closes it after the cluster
   */
  public ProcessCluster(
      Path directory,
      String clusterId,
      int nodes,
      ServerJvm jvm,
      Map<String, String> settings,
      Network network) {
    this.directory = directory.toAbsolutePath();
    this.clusterId = clusterId;
    this.jvm = jvm;
    this.settings = Map.copyOf(settings);
    this.network = network;
    this.channels = network.channels();
    this.readiness = new Readiness(channels);
    List<NodePlan> plans =
        IntStream.rangeClosed(1, nodes).mapToObj(number -> plan("n" + number)).toList();
    String first =
        RegionLayout.interleave(plans, plan -> plan.settings().getOrDefault("region", "")).stream()
            .map(plan -> plan.id() + "=" + plan.address())
            .collect(Collectors.joining(","));
    plans.forEach(plan -> add(plan.with("initial-nodes", first)));
  }

  /** Starts all nodes that are not running, and blocks until all are serving. */
  public void start() {
    members.startAll();
    if (startedBefore.getAndSet(true)) {
      awaitReady();
    } else { // Bootstrapping requires all initial members.
      nodes().forEach(node -> readiness.await(node, nodes()));
    }
  }

  public ServerProcess node(String id) {
    return members.get(id);
  }

  public Collection<ServerProcess> nodes() {
    return members.all();
  }

  public List<ServerProcess> othersThan(String id) {
    return nodes().stream().filter(node -> !node.id().equals(id)).toList();
  }

  /** Returns the {@code host:port} of every node. */
  public List<String> addresses() {
    return nodes().stream().map(ServerProcess::address).toList();
  }

  /** Returns the factory for channels to the nodes, which the cluster owns. */
  public ChannelFactory channels() {
    return channels;
  }

  /** Returns a plan for another node with this cluster's id and its own ports and directory. */
  public NodePlan plan(String id) {
    NodePlan plan = new NodePlan(id, ports.three(), directory.resolve(id), settings);
    if (settings.containsKey(NodePlan.ETCD_PORT)) {
      plan = plan.with(NodePlan.ETCD_PORT, Integer.toString(ports.one()));
    }
    return network.attach(plan.with("cluster-id", clusterId));
  }

  /** Returns a plan for a node that joins the running cluster. */
  public NodePlan joining(String id) {
    return plan(id).with("join", String.join(",", addresses()));
  }

  /** Adds a node without starting it. It is awaited and killed together with the other nodes. */
  public ServerProcess add(NodePlan plan) {
    return members.add(outsider(plan));
  }

  /** Adds a node that runs with a different JVM or class path. */
  public ServerProcess add(NodePlan plan, ServerJvm other) {
    return members.add(network.node(plan, other));
  }

  /** Assigns new ports to a stopped node, and returns the node without starting it. */
  public ServerProcess addElsewhere(String id) {
    return add(network.move(node(id).plan(), ports.three()));
  }

  /**
   * Runs {@code kv} colocated with a node, using the release that the cluster was created with.
   *
   * @throws CommandFailed if the command does not succeed within two minutes
   */
  public void kv(String id, List<String> words) {
    kv(id, words, jvm);
  }

  /** Like {@link #kv(String, List)}, but with another release. */
  public void kv(String id, List<String> words, ServerJvm release) {
    new KvProcess(release, node(id).plan()).run(words);
  }

  /** Starts {@code kv} like {@link #kv(String, List)}. The caller waits for it or kills it. */
  public Process startKv(String id, List<String> words) throws IOException {
    return new KvProcess(jvm, node(id).plan()).start(words);
  }

  /** Creates a process that this cluster does not manage. The caller stops it. */
  public ServerProcess outsider(NodePlan plan) {
    return network.node(plan, jvm);
  }

  /**
   * Blocks until every running node is serving.
   *
   * @throws CommandFailed if a node exits or makes no progress for a minute
   */
  public void awaitReady() {
    nodes().stream().filter(ServerProcess::isAlive).forEach(readiness::await);
  }

  /**
   * Blocks until the given node is serving.
   *
   * @throws CommandFailed if the node exits or makes no progress for a minute
   */
  public void awaitReady(String id) {
    readiness.await(node(id));
  }

  /** Kills all nodes simultaneously with SIGKILL. */
  public void killAll() {
    members.killAll();
  }

  /** Returns the last lines of every node's log, for diagnostics. */
  public String tails() {
    return members.tails();
  }

  /** Kills all nodes. Their directories are kept. */
  @Override
  public void close() {
    members.close();
    channels.close();
  }
}
