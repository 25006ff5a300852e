package io.capstan.jepsen.network.docker;

import io.capstan.jepsen.cluster.NodePlan;
import io.capstan.jepsen.cluster.ServerJvm;
import io.capstan.jepsen.cluster.ServerProcess;
import io.capstan.jepsen.network.Disturbance;
import io.capstan.jepsen.network.FaultyNetwork;
import io.capstan.jepsen.network.Link;
import io.capstan.jepsen.network.MappedChannels;
import io.capstan.jepsen.network.UnsupportedFaultException;
import io.capstan.jepsen.network.canary.CanaryAgents;
import io.capstan.jepsen.network.proxy.LinkProxies;
import io.capstan.runtime.Threads;
import io.capstan.runtime.Ticker;
import io.capstan.transport.ChannelFactory;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.random.RandomGenerator;
import java.util.stream.Collectors;

/**
 * A network in which each server runs in a Docker container, from the Capstan image. Each node has
 * its own address on an internal peer network. A second network publishes its ports on the host's
 * loopback interface, so this process can reach it during any partition. Colocated clients reach
 * other nodes through {@link LinkProxies}, which are partitioned as well.
 *
 * <p>The only supported fault is isolating a node by disconnecting it from the peer network. Its
 * connections stay open, its packets are dropped, and it reconnects with the same address.
 *
 * <p>A node's two network interfaces belong to an idle placeholder container, whose network
 * namespace the server's container shares. The interfaces and the canary agent therefore survive
 * kills and pauses of the server.
 *
 * <p>All Docker resources are removed when this process exits. If it is killed, the next instance
 * in any process removes them.
 *
 * <p>Thread safety: see {@link FaultyNetwork}. Faults are applied one at a time.
 */
public final class DockerNetwork implements FaultyNetwork {
  /** The name of the image that {@code deploy/docker/build} creates. */
  public static final String IMAGE = "capstan";

  /** The port that receives canaries. It is below the range assigned to nodes. */
  private static final int CANARY_PORT = 11_999;

  private static final int TAG_SPACE = 1 << 24;

  private final RunResources resources;
  private final PeersNetwork peers;
  private final CanaryAgents agents;
  private final LinkProxies clientLinks;
  private final Thread atExit;
  private final List<ServerContainer> containers = new ArrayList<>();
  private final Set<Link> cut = new HashSet<>();
  private final Set<String> isolated = new HashSet<>();
  private volatile Map<String, String> hosts = Map.of();

  /**
   * Creates a network without nodes.
   *
   * @param random used to choose names that are unique on this machine
   * @param ticker the clock that timestamps canaries
   * @throws DockerException if Docker cannot create the network; the message gives the cause and
   *     the remedy
   */
  public DockerNetwork(RandomGenerator random, Ticker ticker) {
    unavailable()
        .ifPresent(reason -> {
          throw new DockerException(reason);
        });
    RunResources.removeAbandoned();
    resources = new RunResources("%06x".formatted(random.nextInt(TAG_SPACE)));
    atExit = Threads.daemon("remove-containers", resources::remove);
    Runtime.getRuntime().addShutdownHook(atExit);
    createOuter();
    peers = PeersNetwork.create(resources);
    agents = new CanaryAgents(ticker, CANARY_PORT);
    clientLinks = new LinkProxies(random, ticker);
  }

  private void createOuter() {
    List<String> command = new ArrayList<>(List.of("network", "create"));
    command.addAll(resources.labels());
    command.add(outer());
    String unused = Docker.run(command);
  }

  /** Returns the name of the Docker network that publishes ports. */
  private String outer() {
    return resources.name("outer");
  }

  /** Returns why this backend is unavailable and how to fix that, or empty if it is available. */
  public static Optional<String> unavailable() {
    try {
      String unused = Docker.run("version", "--format", "{{.Server.Version}}");
    } catch (DockerException e) {
      return Optional.of(
          e.getMessage()
              + "; the docker back-end needs the docker CLI and a local daemon: install it (Debian:"
              + " apt-get install docker.io), start dockerd, and be root or in the group docker");
    }
    try {
      String unused = Docker.run("image", "inspect", "--format", "{{.Id}}", IMAGE);
      return Optional.empty();
    } catch (DockerException e) {
      return Optional.of(
          e.getMessage() + "; build the image: deploy/docker/build, in a checkout of Capstan");
    }
  }

  @Override
  public String name() {
    return "docker";
  }

  @Override
  public NodePlan attach(NodePlan plan) {
    NodePlan.Ports ports = plan.ports();
    String host = attach(plan.id(), Set.of(ports.client(), ports.raft(), ports.admin()));
    return plan.with("directory", "/var/lib/capstan/data")
        .with("listen", "0.0.0.0")
        .with("advertise", host)
        .with("insecure", "true");
  }

  /** Starts a node's placeholder container and canary agent, and returns the node's address. */
  private String attach(String node, Set<Integer> ports) {
    if (hosts.containsKey(node)) {
      throw new IllegalStateException(node + " is already attached");
    }
    String host = peers.host(hosts.size() + 1);
    startPlaceholder(node, host, ports);
    Map<String, String> more = new LinkedHashMap<>(hosts);
    more.put(node, host);
    hosts = Map.copyOf(more);
    agents.add(node, host, agentCommand(node));
    InetAddress loopback = InetAddress.getLoopbackAddress();
    clientLinks.attach(
        node,
        ports.stream()
            .collect(
                Collectors.toMap(port -> port, port -> new InetSocketAddress(loopback, port))));
    return host;
  }

  private void startPlaceholder(String node, String host, Set<Integer> ports) {
    List<String> command = new ArrayList<>(List.of("create", "--name", placeholder(node)));
    command.addAll(resources.labels());
    command.addAll(List.of("--network", outer(), "--entrypoint", "sleep"));
    for (int port : ports) {
      command.add("--publish=%s:%d:%d".formatted(NodePlan.HOST, port, port));
    }
    command.addAll(List.of(IMAGE, "infinity"));
    String unused = Docker.run(command);
    peers.connect(placeholder(node), host);
    unused = Docker.run("start", placeholder(node));
  }

  /** Returns the name of the placeholder container that owns the node's network interfaces. */
  private String placeholder(String node) {
    return resources.name(node + "-place");
  }

  private List<String> agentCommand(String node) {
    List<String> command = new ArrayList<>();
    command.addAll(List.of(Docker.PROGRAM, "exec", "--interactive", placeholder(node)));
    command.addAll(List.of("java", "-Xmx8m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1"));
    command.addAll(List.of("-cp", "/opt/capstan/lib/*"));
    command.addAll(agents.program(node));
    return command;
  }

  /**
   * Creates a container that runs the image's server. Only the sizing options of {@code jvm} are
   * used.
   *
   * @throws UnsupportedFaultException if the plan enables server faults, which the image lacks
   * @throws DockerException if the plan's node is not attached, or its container already exists
   */
  @Override
  public ServerProcess node(NodePlan plan, ServerJvm jvm) {
    if (plan.settings().containsKey("faults")) {
      throw new UnsupportedFaultException(
          "the docker back-end runs the image %s, which does not include kv-server-faults: its servers"
                  .formatted(IMAGE)
              + " cannot run with faults="
              + plan.settings().get("faults"));
    }
    String container = resources.name(plan.id());
    List<String> command = new ArrayList<>(List.of("create", "--name", container));
    command.addAll(resources.labels());
    command.addAll(List.of("--network", "container:" + placeholder(plan.id())));
    command.addAll(List.of("--env", "JDK_JAVA_OPTIONS=" + String.join(" ", jvm.sizing()), IMAGE));
    command.addAll(plan.arguments());
    String unused = Docker.run(command);
    ServerContainer node = new ServerContainer(plan, container);
    containers.add(node);
    return node;
  }

  @Override
  public ChannelFactory channels() {
    return MappedChannels.ofHosts(host -> hosts.containsValue(host) ? NodePlan.HOST : host);
  }

  @Override
  public Set<Link> links() {
    return clientLinks.links();
  }

  @Override
  public synchronized void disturb(Collection<Link> links, Disturbance how) {
    if (!(how instanceof Disturbance.Cut)) {
      throw new UnsupportedFaultException(
          "the docker back-end can only isolate nodes: it cannot inject " + how);
    }
    Set<Link> all = new HashSet<>(cut);
    all.addAll(links);
    Set<String> wanted = Isolation.of(hosts.keySet(), all);
    clientLinks.disturb(links, how);
    cut.addAll(links);
    for (String node : wanted) {
      if (isolated.add(node)) {
        peers.disconnect(placeholder(node));
      }
    }
  }

  @Override
  public synchronized void heal() {
    for (String node : List.copyOf(isolated)) {
      peers.connect(placeholder(node), host(node));
      isolated.remove(node);
    }
    clientLinks.heal();
    cut.clear();
  }

  private String host(String node) {
    String host = hosts.get(node);
    if (host == null) {
      throw new IllegalArgumentException("no node " + node + "; there are " + hosts.keySet());
    }
    return host;
  }

  @Override
  public Map<Link, Canary> canaries() {
    return agents.newest();
  }

  @Override
  public ChannelFactory channelsBeside(String node) {
    return clientLinks.channelsBeside(node);
  }

  @Override
  public Optional<Executor> proxyLoop() {
    return Optional.of(clientLinks.eventLoop());
  }

  /** Saves the servers' console output, then removes all containers and networks of this run. */
  @Override
  public void close() {
    clientLinks.close();
    agents.close();
    containers.forEach(ServerContainer::keepConsole);
    containers.clear();
    resources.remove();
    try {
      Runtime.getRuntime().removeShutdownHook(atExit);
    } catch (IllegalStateException shuttingDown) {
      // The shutdown hook is running or has already run.
    }
  }
}
