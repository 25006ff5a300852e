package io.capstan.jepsen.network.proxy;

import io.capstan.client.shell.local.RegionLayout;
import io.capstan.jepsen.cluster.NodePlan;
import io.capstan.jepsen.network.Disturbance;
import io.capstan.jepsen.network.DroppedConnections;
import io.capstan.jepsen.network.FaultyNetwork;
import io.capstan.jepsen.network.Link;
import io.capstan.jepsen.network.MappedChannels;
import io.capstan.jepsen.network.UnsupportedFaultException;
import io.capstan.runtime.Ticker;
import io.capstan.transport.ChannelFactory;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.function.Predicate;
import java.util.random.RandomGenerator;
import java.util.stream.Collectors;

/**
 * A user-space network in which nodes reach each other through the same {@link LinkProxies} as
 * their colocated clients. It needs no privileges and, by default, no address but 127.0.0.1. The
 * nodes must be Java processes, because system properties give each its own {@link ConnectProxy}
 * and hosts file.
 *
 * <p>Thread safety: see {@link FaultyNetwork}. Must not be called from the network's event loop.
 */
public final class ProxyNetwork implements FaultyNetwork {
  private static final String DOMAIN = ".capstan.test"; // Reserved by RFC 6761.

  private static final String LOOPBACK = "localhost";

  private enum Mode {
    NAMED,
    ANY_CLIENT,
    ALIASES
  }

  private final LinkProxies links;
  private final Canaries canaries;
  private final Mode mode;
  private final NodeRouting routing;
  private volatile boolean sendsCanaries = true;
  private volatile Optional<RegionLayout> layout = Optional.empty();
  private volatile Map<String, NodePlan> plans = Map.of();

  /** Nodes whose host names the other nodes cannot resolve. */
  private volatile Set<String> unresolvable = Set.of();

  /**
   * Creates a network without nodes.
   *
   * @param ticker the clock for delays and canaries
   * @param messages whether individual messages can be dropped, duplicated and reordered, which
   *     requires a second proxy for each port of each node
   */
  public ProxyNetwork(RandomGenerator random, Ticker ticker, boolean messages) {
    this(random, ticker, messages, Mode.NAMED);
  }

  private ProxyNetwork(RandomGenerator random, Ticker ticker, boolean messages, Mode mode) {
    this.mode = mode;
    this.links = new LinkProxies(random, ticker, messages);
    try {
      this.routing =
          mode == Mode.ALIASES ? new LoopbackAliases(links, random) : new ConnectRouting(links);
    } catch (UnsupportedFaultException e) {
      links.close();
      throw e;
    }
    this.canaries = new Canaries(links.eventLoop(), ticker);
  }

  /**
   * Creates an empty network whose nodes advertise addresses that any client on this machine can
   * resolve. Link faults do not affect such clients.
   */
  public static ProxyNetwork forAnyClient(RandomGenerator random, Ticker ticker) {
    return new ProxyNetwork(random, ticker, false, Mode.ANY_CLIENT);
  }

  /**
   * Creates an empty network that also supports {@link #forget} and servers of releases 1 and 2.
   *
   * @throws UnsupportedFaultException if this system has no other loopback address than 127.0.0.1
   */
  public static ProxyNetwork withLoopbackAliases(
      RandomGenerator random, Ticker ticker, boolean messages) {
    return new ProxyNetwork(random, ticker, messages, Mode.ALIASES);
  }

  /**
   * Places all nodes in regions: {@link #attach} labels each node, and links between regions have
   * half the layout's round trip as their latency, which {@link #heal} keeps.
   *
   * @return this network
   */
  public ProxyNetwork inRegions(RegionLayout regions) {
    if (!plans.isEmpty()) {
      throw new IllegalStateException("regions must be set before nodes are attached");
    }
    layout = Optional.of(regions);
    return this;
  }

  /**
   * Sends no canaries, for a caller that verifies its faults in another way. Their processor time
   * grows with the square of the number of nodes.
   *
   * @return this network
   */
  public ProxyNetwork withoutCanaries() {
    if (!plans.isEmpty()) {
      throw new IllegalStateException("canaries must be turned off before nodes are attached");
    }
    sendsCanaries = false;
    return this;
  }

  /** Returns the links into and out of a region. Cutting them isolates its nodes and clients. */
  public Set<Link> linksAround(String region) {
    Predicate<String> inside = node -> layout.orElseThrow().regionOf(node).equals(region);
    return links().stream()
        .filter(link -> inside.test(link.from()) != inside.test(link.to()))
        .collect(Collectors.toSet());
  }

  /** Returns the one-way latency of a link without faults. */
  public Duration latency(Link link) {
    return layout
        .map(all -> all.roundTrip(all.regionOf(link.from()), all.regionOf(link.to())).dividedBy(2))
        .orElse(Duration.ZERO);
  }

  @Override
  public String name() {
    return "proxy";
  }

  /** Starts the proxies between the new node and each earlier node, in both directions. */
  @Override
  public NodePlan attach(NodePlan plan) {
    String node = plan.id();
    Map<Integer, InetSocketAddress> targets = targets(plan.ports());
    targets.put(canaries.address().getPort(), canaries.address());
    links.attach(node, targets);
    Link.around(node, plans.keySet()).forEach(this::startLink);

    Map<String, String> properties = new HashMap<>(routing.addNode(node));
    routing.addPorts(node, List.of(plan.ports().client(), plan.ports().raft()));
    properties.put("jdk.net.hosts.file", hostsFile(plan).toString());
    NodePlan named = plan.named(mode == Mode.ANY_CLIENT ? LOOPBACK : node + DOMAIN, properties);
    Map<String, NodePlan> more = new LinkedHashMap<>(plans);
    more.put(node, named);
    plans = Map.copyOf(more);
    plans.values().forEach(this::writeHostsFile);
    return layout.map(regions -> named.with("region", regions.regionOf(node))).orElse(named);
  }

  @Override
  public NodePlan move(NodePlan plan, NodePlan.Ports ports) {
    links.open(plan.id(), targets(ports));
    routing.addPorts(plan.id(), List.of(ports.client(), ports.raft()));
    return plan.with(ports);
  }

  private static Map<Integer, InetSocketAddress> targets(NodePlan.Ports ports) {
    Map<Integer, InetSocketAddress> targets = new HashMap<>();
    targets.put(ports.client(), Sockets.loopback(ports.client()));
    targets.put(ports.raft(), Sockets.loopback(ports.raft()));
    return targets;
  }

  private void startLink(Link link) {
    links.setLatency(link, latency(link));
    if (sendsCanaries) {
      canaries.start(
          link, links.proxy(link.from(), link.to(), canaries.address().getPort()).address());
    }
  }

  private static Path hostsFile(NodePlan plan) {
    return plan.directory().resolve("hosts");
  }

  private void writeHostsFile(NodePlan plan) {
    Map<String, String> addresses = new HashMap<>();
    for (NodePlan other : plans.values()) {
      if (other.id().equals(plan.id()) || !unresolvable.contains(other.id())) {
        addresses.put(other.host(), routing.resolve(plan.id(), other.id()));
      }
    }
    HostsFile.write(hostsFile(plan), addresses);
  }

  @Override
  public synchronized void forget(String node) {
    if (mode != Mode.ALIASES) {
      throw new UnsupportedFaultException(
          "nodes resolve names only on a network with loopback aliases");
    }
    unresolvable = Set.of(node);
    plans.values().forEach(this::writeHostsFile);
  }

  @Override
  public ChannelFactory channels() {
    return MappedChannels.ofHosts(host -> host.endsWith(DOMAIN) ? NodePlan.HOST : host);
  }

  @Override
  public ChannelFactory channelsBeside(String node) {
    return links.channelsBeside(node);
  }

  /**
   * Routes clients through a proxy even to their own node, so that {@link #dropConnections} affects
   * all of their connections.
   */
  public void proxyAllClients() {
    links.proxyAllClients();
  }

  @Override
  public boolean isConnected(Link link) {
    return links.isConnected(link);
  }

  @Override
  public DroppedConnections dropConnections() {
    return links.dropConnectionsExcept(canaries.address().getPort());
  }

  @Override
  public Set<Link> links() {
    return links.links();
  }

  /** Applies a fault to the given links. No further bytes pass once a link is cut. */
  @Override
  public void disturb(Collection<Link> disturbed, Disturbance how) {
    links.disturb(disturbed, how);
  }

  @Override
  public synchronized void heal() {
    links.heal();
    canaries.healed();
    if (!unresolvable.isEmpty()) {
      unresolvable = Set.of();
      plans.values().forEach(this::writeHostsFile);
    }
  }

  @Override
  public Map<Link, Canary> canaries() {
    Map<Link, Canary> newest = new HashMap<>(canaries.newest());
    newest.replaceAll((link, canary) ->
        new Canary(
            canary.arrivedNanos(),
            canary.travelledNanos() - latency(link).toNanos(),
            canary.arrived()));
    return newest;
  }

  @Override
  public Map<Link, Long> messagesHit() {
    return links.messagesHit();
  }

  @Override
  public Optional<Executor> proxyLoop() {
    return Optional.of(links.eventLoop());
  }

  @Override
  public void close() {
    canaries.close();
    links.close();
  }
}
